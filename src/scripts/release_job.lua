-- release_job.lua: releases the lock after a run with --every or --history, and records how
-- the run has ended.
-- include: lock_state.lua queue.lua period.lua outage.lua
-- function release: release.lua
--
-- Arguments: those of release.lua, those that period.lua reads, and
--   outcome     how the run has ended, such as 'ran'.  If rlock has not tried to start the command,
--               there is none, and the run does not appear in the history.  If the caller no longer
--               holds the lock, the history says 'lost' instead
--   status      the exit status of the command, or that of rlock if the command could not be started
--   succeeded   the run has succeeded
--   waited      how long the run has waited for all its locks
--   stopped_by  who has stopped the run with --stop
--
-- Returns what release.lua returns.  If the lock is released, but the server could not record how
-- the run has ended, the answer is {OK, refused, error}.  `error` says why.  `refused` comes from
-- release.lua: 0, or the error that kept the server from notifying the next waiter.  In any other
-- answer, `error` is the third value if the lock was released, and otherwise the fourth.
--
-- A request that arrives twice has the effect of one: the second time, the caller does not hold
-- the lock any more, and the end of the run is already recorded.

local _, _, _, token = parse_entry(args.entry)
local stopped_by = args.stopped_by or ''
read_run(token)
local has_job = pcall(read_job)
local is_nested = has_job and other_attempt_runs()

-- release() runs release.lua, which the build has made a function of this script.
local answer = release()
local is_released = answer[1] == OK or answer[1] == ASK_AGAIN and answer[2] == OK
local is_missing = not is_released and args.records_anyway

-- Calls the function `what`.  If it raises an error, adds the error to the answer instead of
-- failing, since rlock must still learn whether the lock was released.
local function call_and_add_error_to_answer(what)
  local ok, problem = pcall(what)
  if ok then return end
  if type(problem) == 'table' then problem = problem.err end
  answer[is_released and 3 or 4] = tostring(problem)
end

local function record_end()
  local outcome, member = args.outcome or '', token
  if is_missing then
    local found = find_in_history(token)
    if not found then add_row(token, now - number_arg('ran')) end
    -- An earlier try, which knew of no outage yet, may have found the lock missing, too.
    if found and found:find(' lost rlock:') and outcome:sub(1, 4) ~= 'lost' then member = found end
  elseif outcome ~= '' and not is_released then
    outcome = 'lost'
  end
  local who = stopped_by == '' and token or token .. ' stopped by ' .. stopped_by
  record_end_in_history(member, who, args.waited or 0, number_arg('ran'), args.status or 0, outcome)
end

local function record_success()
  -- Without the lock, this may be a repetition, or another run may have succeeded since.
  if is_missing and is_done() then return end
  job.asked, job.marker = run.asked, format_integer(now) .. ' ' .. number_arg('ran') .. ' ' .. token
  if run.id ~= 0 then set_done() end
  -- If the server has lost its data, a waiter could not see that this period has a run.
  if job.missed_at < run.next then remove_missed_row(run.start) end
  if job.try_start < run.next then job.tries, job.stopped, job.try_next = 0, 0, 0 end
  write_job(run.next, run.after)
end

local function record_attempt()
  if not has_job then read_job() end -- raises the error again
  if args.succeeded then return (is_released or is_missing) and record_success() end
  if job.token ~= token or job.tries == 0 then return end
  if stopped_by ~= '' then
    job.stopped = 1
  elseif not args.outcome then
    -- The command was not started, so this was not an attempt.
    job.tries, job.token = job.tries - 1, nil
  else
    return
  end
  write_period(run.keep)
end

if run.history > 0 then call_and_add_error_to_answer(record_end) end
if run.every > 0 and not is_nested then call_and_add_error_to_answer(record_attempt) end
return answer
