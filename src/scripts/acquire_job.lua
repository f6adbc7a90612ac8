-- acquire_job.lua: acquires the lock for a run with --every or --history.
-- include: lock_state.lua wrong_type.lua queue.lua every.lua
-- function acquire: acquire.lua
--
-- Arguments: those of acquire.lua and every.lua, and
--   quiet  the caller would not print a warning
--
-- Returns what acquire.lua returns, such as {OK, ...} or {HELD, ...}, or:
--   {DONE, marker}     The job has succeeded in this period; marker says when, and in which run.
--   {DONE, marker, -1, 1, time, zone}
--                      The same, but the caller did not start on time for the scheduled time that
--                      has succeeded.  It has to print a warning, as the only run in this period.
--   {DONE, '', attempts, 1 or nothing}
--                      The job has not succeeded, and must not start again: it was started so many
--                      times, or with 0, it was stopped.  1 is for the run that has to say so.
--   {CLOCK_AHEAD, ms}  The caller's scheduled time comes in so many ms by this server's clock.
local entry = args.entry
local _, _, _, token = parse_entry(entry)
read_run_and_job(token)

-- Is the caller the one run that prints this warning?  A run keeps the end of its token when it
-- asks again, so a lost answer does not lose the warning.
local function is_teller(field)
  local who = token:sub(41)
  if not args.quiet then own[field] = own[field] or who end
  return own[field] == who
end

-- The scheduled time of a success that has guessed its zone may be in no crontab.
local function is_on_time()
  local late_ms = run.host_started - (own.done_guess > 0 and run.host_start or own.done_start)
  return own.id < 0 or late_ms >= 0 and late_ms <= run.tolerance
end

local function is_closed()
  return own.token ~= token and attempts_cover(own)
    and (own.stopped == 1 or run.limit > 0 and own.tries >= run.limit)
end

local function record_skip()
  note_start()
  save()
end

local function record_busy()
  note_start()
  add_missed_row()
  save()
end

-- Returns the answer for a caller that must not run, or nil.
local function find_reason_to_skip(member)
  local success = find_success()
  if success and (is_on_time() or not is_teller('skip_teller')) then
    return {DONE, success.done_marker or ''}
  elseif success then
    return {DONE, own.done_marker or '', -1, 1, format_integer(own.done_start), own.done_zone or ''}
  end
  -- While the last attempt runs, the caller waits, since that attempt may succeed.
  if (member or not lock_kind) and is_closed() and not other_attempt_runs() then
    return {DONE, '', own.stopped == 1 and 0 or own.tries, is_teller('refusal_teller') and 1 or nil}
  end
end

if own then
  if odd_key then return reply_wrong_type(odd_key) end
  if run.host_start > now + AHEAD_MS then return {CLOCK_AHEAD, format_integer(run.host_start - now)} end
  if compat_success_at then pcall(remove_missed_row, compat_success_at) end
  local member = find_member_if_holder(token, args.slot)
  local skip = not args.force and find_reason_to_skip(member)
  if skip then
    remove_skipped_run(entry, member)
    pcall(record_skip)
    return skip
  end
end

-- acquire() runs acquire.lua, which the build has made a function of this script.
local answer = acquire()
if answer[1] == OK then record_acquired(now) end
if answer[1] == HELD and own then pcall(record_busy) end
return answer
