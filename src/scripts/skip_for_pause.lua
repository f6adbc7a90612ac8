-- skip_for_pause.lua: skips a run of a paused job, and records that once for each period.
-- include: every.lua pauses.lua

-- A run with --force was not scheduled, so it does not count as a skip.  It only gets a row in the
-- history.
local function record_skip(pause)
  local is_first = not args.force and get_time_of_run() >= own.skipped_next
  note_start()
  remove_missed_row(get_time_of_run())

  own.skipped_at = args.force and own.skipped_at or now
  if is_first then own.skipped_next = run.next end
  if is_first and not find_success() then own.skips = own.skips + 1 end

  -- The row has the pause's token, but with the run's digits, which make the row unique.
  if (is_first or args.force) and run.history > 0 then
    add_row_without_run('paused ' .. run.token:sub(1, 40) .. pause.token:sub(41), now)
  end
  save()
end

-- Returns the answer for the caller if the job is paused, or nil.
local function skip_if_paused()
  local pause = read_pauses(after_now)[1]
  if not pause then return end
  -- A waiter must not bring back a job that was forgotten after the pause began.
  if job.marker then pcall(record_skip, pause) end
  return {PAUSED, clip(pause.token)}
end
