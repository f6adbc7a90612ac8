-- acquire_job.lua: acquires the lock for a run with --every or --history.
-- include: lock_state.lua wrong_type.lua queue.lua period.lua
-- function acquire: acquire.lua
--
-- Arguments: those of acquire.lua, those that period.lua reads, and
--   only_asks  the caller only wants to know whether the job is done
--
-- Returns what acquire.lua returns, such as {OK, ...} or {HELD, ...}, or:
--   {DONE, marker}        The job has succeeded in this period; marker says when, and in which run.
--   {DONE, '', attempts}  It has not, and must not start again: it was started so many times, or
--                         with 0, it was stopped.
--   {CLOCK_AHEAD, ms}     The caller's scheduled time comes in so many ms by this server's clock.
local entry = args.entry
local _, _, _, token = parse_entry(entry)
read_run(token)
local odd_key = read_job()

-- The caller is skipped.  If its schedule is new, --overdue must not wait for the old one.
local function record_skip()
  if run.id == 0 then
    if run.overdue_after > job.overdue_after then write_job(0, 0) end
  elseif run.id ~= job.id and run.next > now then
    if has_plain_success() then set_done() end
    write_job(run.next, run.after)
  end
end

-- The lock is busy.  If that lasts, --overdue and the history have to show the period as missed.
local function record_busy()
  if is_in_tried_period() and job.tries > 0 then return end
  local is_first = run.history > 0 and run.start >= job.missed_next
  if is_first then
    add_row('0 0 75 missed ' .. token, now)
    job.missed_at, job.missed_next = now, run.next
  end
  if is_first or not job.marker or job.id ~= run.id then write_job_as_due() end
end

local function is_closed()
  return job.token ~= token and is_in_tried_period()
    and (job.stopped == 1 or run.limit > 0 and job.tries >= run.limit)
end

if run.every > 0 then
  if odd_key then return reply_wrong_type(odd_key) end
  if run.start > now + AHEAD_MS then return {CLOCK_AHEAD, format_integer(run.start - now)} end
  if job.has_news and job.asked > 0 then pcall(remove_missed_row, job.asked) end
  local member = find_member_if_holder(token, args.slot)
  if is_done() then
    remove_skipped_run(entry, member)
    pcall(record_skip)
    return {DONE, job.marker}
  end
  -- While the last attempt runs, the caller waits, since that attempt may succeed.
  if (member or not lock_kind) and is_closed() and not other_attempt_runs() then
    remove_skipped_run(entry, member)
    return {DONE, '', job.stopped == 1 and 0 or job.tries}
  end
  if args.only_asks then return {HELD, '', 0, 0, 0} end
end

-- acquire() runs acquire.lua, which the build has made a function of this script.
local answer = acquire()
if answer[1] == OK then record_start(now) end
if answer[1] == HELD and run.every > 0 then pcall(record_busy) end
return answer
