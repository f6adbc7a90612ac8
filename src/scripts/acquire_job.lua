-- acquire_job.lua: acquires the lock for a run with --every or --history.
-- The build puts these files in front of this script, and then acquire.lua as a function:
-- include: lock_state.lua holders_and_slots.lua queue.lua nested_run.lua job.lua
-- function acquire: acquire.lua
--
-- KEYS: 1 the lock, 2 its queue, 3 its nested runs, 4 its --once marker, 5 its fencing token,
--   6 the last run with --supersede, 7 the last success (job_key), 8 the last runs (runs_key)
-- ARGV:
--   1 to 7  for acquire.lua; this script reads only 1, the caller's queue entry, and 4, its slot
--   8       how many ms ago the caller first asked for the lock
--   9       --every in ms, or 0
--   10      --overdue-after in ms
--   11      --history, or 0
--   12      for how many ms the server remembers the job and its runs
--
-- Returns what acquire.lua returns, such as {OK, ...} or {HELD, ...}.  Returns {DONE, marker} if
-- the job has already succeeded in this period of --every; marker says when, and in which run.
local entry, every_ms, history, keep_ms =
  ARGV[1], tonumber(ARGV[9]), tonumber(ARGV[11]), ARGV[12]
local _, _, _, token = parse_entry(entry)
local asked_at = now - ARGV[8]

local job, is_other_type = call_catching_wrongtype('GET', job_key)
if is_other_type and every_ms > 0 then
  -- A replica, whose data may be stale, must not answer WRONG_TYPE.  This SET makes the script
  -- fail on a replica.  On the primary it changes nothing, because the key exists.
  call('SET', job_key, '', 'NX', 'PX', 1)
  return {WRONG_TYPE, job_key}
end
local last_asked, marker = (job or ''):match('^%d+ %d+ (%d+) (.*)$')
last_asked = tonumber(last_asked or 0)

-- Skip this run if the job has already succeeded in this period.  asked_at and last_asked are when
-- this run and the last successful one first asked for the lock.  Start times vary a little, so a
-- run belongs to the next period if it asked at least half a period later.  Ignore last_asked if
-- it is half a period or more in the future: the server's clock must have been set back.
if every_ms > 0 and asked_at < last_asked + every_ms / 2
  and last_asked < now + every_ms / 2 then
  local member = find_member_if_holder(token, ARGV[4])
  local changed = call('ZREM', queue_key, entry) == 1 or member
  if member then remove_holder(member, token, 0) end
  grant_to_waiters_in_steps(changed)
  return {DONE, marker}
end

-- acquire() runs acquire.lua, which the build has made a function of this script.
local answer = acquire()
if answer[1] ~= OK then return answer end
if every_ms > 0 then
  call('SET', job_key, ARGV[9] .. ' ' .. ARGV[10] .. ' ' .. format_integer(last_asked)
    .. ' ' .. (marker or format_integer(now) .. ' 0 '), 'PX', keep_ms)
end
-- Add this run to the history.  Ignore an error, so that the command runs anyway.  If runs_key has
-- the wrong type, release_job.lua reports it when the run has ended.
if history > 0 and
  type(redis.pcall('ZADD', runs_key, 'NX', format_integer(now), token)) == 'number' then
  call('PEXPIRE', runs_key, keep_ms)
  for _, oldest in ipairs(call('ZRANGE', runs_key, 0, -history - 1)) do
    call('ZREM', runs_key, oldest)
  end
end
return answer
