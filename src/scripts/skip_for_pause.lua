-- skip_for_pause.lua: skips a run of a paused job, and records that once for each period.
-- include: every.lua pauses.lua

local function record_skip(pause)
  note_start()
  remove_missed_row(get_time_of_run())
  own.skipped_at = now
  if get_time_of_run() >= own.skipped_next then
    own.skipped_next = run.next
    if not args.force and not find_success() then own.skips = own.skips + 1 end
    -- The row describes the pause.  The run's digits make it unique.
    if run.history > 0 then add_row_without_run('paused ' .. run.token:sub(1, 40) .. pause.token:sub(41), now) end
  end
  save()
end

-- Returns the answer for the caller if the job is paused, or nil.
local function skip_if_paused()
  local pause = read_pauses(after_now)[1]
  if not pause then return end
  -- A waiter must not bring back a job that was forgotten after the pause began.
  if job.marker then pcall(record_skip, pause) end
  return {DONE, clip(pause.token), -3}
end
