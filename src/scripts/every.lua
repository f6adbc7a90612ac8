-- every.lua: remembers when a job has last succeeded, so that it runs once in each period of
-- --every.
-- include: lock_state.lua
--
-- job_key is a string, 'EVERY OVERDUE_AFTER ASKED ENDED RUN TOKEN':
--   EVERY and OVERDUE_AFTER are --every and --overdue-after of the last run with --every, in ms.
--     With a crontab expression, they are the lengths of one period and of two.
--   ASKED is the time at which the last successful run first asked for the lock.
--   ENDED is the time at which it ended.  Both are in ms by this server's clock.
--   RUN is how long its command took, in ms, and TOKEN is its token.
-- Before the first success, ASKED is 0, TOKEN is empty, and ENDED is the time at which the
-- first run asked for the lock.

-- Splits the text of job_key, which is false if the key does not exist.  Returns EVERY,
-- OVERDUE_AFTER and ASKED as numbers, and the marker 'ENDED RUN TOKEN'.  If the job has never run,
-- they are 0 and nil.
local function parse_job(text)
  local every_ms, after_ms, last_asked, marker = (text or ''):match('^(%d+) (%d+) (%d+) (.*)$')
  return tonumber(every_ms or 0), tonumber(after_ms or 0), tonumber(last_asked or 0), marker
end

-- Has the job already succeeded in the period of this run?  asked_at and last_asked are when this
-- run and the last successful one first asked for the lock.  Start times vary a little, so a run
-- belongs to the next period if it asked at least half a period later.  last_asked is ignored if it
-- is half a period or more in the future: the server's clock must have been set back.
local function has_succeeded_in_period(every_ms, asked_at, last_asked)
  return asked_at < last_asked + every_ms / 2 and last_asked < now + every_ms / 2
end

-- Writes job_key, which expires after keep_ms.  marker is 'ENDED RUN TOKEN'.
local function store_job(every_ms, overdue_after_ms, asked_at, marker, keep_ms)
  call('SET', job_key, table.concat({
    format_integer(every_ms), format_integer(overdue_after_ms), format_integer(asked_at), marker
  }, ' '), 'PX', format_integer(keep_ms))
end
