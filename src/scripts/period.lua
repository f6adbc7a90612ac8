-- period.lua: decides whether a run with --every is due, and remembers the attempts of a period.
-- include: lock_state.lua every.lua history.lua
--
-- period_key is a string: the numbers that FIELDS names, the token of the last attempt or '-', and
-- the crontab expression, separated by blanks.  Times are in ms since 1970.  An ID stands for an
-- expression, and is 0 for --every DUR.  A period is an ID, its start, and the next start.
--   every, overdue_after, asked     a copy of the beginning of job_key.  Earlier releases write only
--                                   job_key, so a difference shows that one of them has run since
--   done_id, done_start, done_next  the period of the last success with an expression
--   done_asked                      ASKED of that success
--   id, due, due_after              the schedule in force, its first time without a success, and
--                                   the time after that
--   timed                           1 if --overdue-after was given
--   try_id, try_start, try_next     the period of the attempts since the last success
--   tries, limit, stopped           their number, --attempts of the last, and 1 after --stop
--   missed_at, missed_next          the score of the last row 'missed' in the history, and the end
--                                   of its period
--   shrink_to                       --history of the last run, if the history was longer than that
local FIELDS = 'every overdue_after asked done_id done_start done_next done_asked id due ' ..
  'due_after timed try_id try_start try_next tries limit stopped missed_at missed_next shrink_to'
local AHEAD_MS = 300000 -- by so much, the clock of a host may be ahead of this server's
local EARLY_MS = 5000 -- SCHEDULE_EARLY_MS

-- run describes the caller.  job has the fields of period_key, and the marker of job_key.
local run, job = {}, {}

-- Fills `run` from the arguments.
local function read_run(token)
  for name in ('every overdue_after history keep limit timed id start next after'):gmatch('%S+') do
    run[name] = number_arg(name)
  end
  run.token, run.asked, run.text = token, now - number_arg('asking'), args.text or ''
  if run.id == 0 then run.start, run.next = run.asked, run.asked + math.ceil(run.every / 2) end
end

-- Fills `job` from the two keys.  Returns the name of a key that has another type, or nil.
local function read_job()
  local success, is_other_job = call_catching_wrongtype('GET', job_key)
  local text, is_other_period = call_catching_wrongtype('GET', period_key)
  local at = 1
  text = text or ''
  for name in FIELDS:gmatch('%S+') do
    local value, rest = text:match('^(%d+) ()', at)
    job[name], at = tonumber(value or 0), rest or at
  end
  job.token, job.text = text:match('^(%S+) (.*)', at)
  local every, overdue_after, asked, marker = parse_job(success)
  job.has_news = asked ~= job.asked or not marker
  if job.has_news then job.tries, job.stopped, job.try_next = 0, 0, 0 end
  if job.has_news or every ~= job.every or overdue_after ~= job.overdue_after then job.id = 0 end
  if asked == 0 then job.done_next = 0 end
  job.every, job.overdue_after, job.asked, job.marker = every, overdue_after, asked, marker
  job.is_foreign = is_other_period
  return is_other_job and job_key or is_other_period and period_key
end

local function write_period(keep_ms)
  if job.is_foreign then return end
  local words = {}
  for name in FIELDS:gmatch('%S+') do
    words[#words + 1] = format_integer(job[name])
  end
  call('SET', period_key,
    table.concat(words, ' ') .. ' ' .. (job.token or '-') .. ' ' .. (job.text or ''),
    'PX', format_integer(math.max(keep_ms, call('PTTL', period_key))))
end

-- Writes both keys, with the caller's schedule.  `due` is the first time that needs a success.
local function write_job(due, due_after)
  job.every, job.overdue_after, job.timed = run.every, run.overdue_after, run.timed
  job.id, job.text, job.due, job.due_after = run.id, run.text, due, due_after
  job.marker = job.marker or format_integer(now) .. ' 0 '
  store_job(job.every, job.overdue_after, job.asked, job.marker, run.keep)
  write_period(run.keep)
end

-- The caller's period has no success.  An earlier time that was missed stays the one that is due.
local function write_job_as_due()
  if job.id == run.id and job.due <= run.start then return write_job(job.due, job.due_after) end
  write_job(run.start, run.next)
end

-- Does the caller belong to this period, or to an earlier one?  A period of another schedule lasts
-- no longer than the caller's own.  One in the future shows that the clocks were set back.
local function is_covered_by(id, start, next_start)
  return run.start < next_start and start <= now + AHEAD_MS
    and (id == run.id and id ~= 0 or run.start < start + run.next - run.start)
end

-- Has a run with --every DUR succeeded since the caller's scheduled time?  Its token has the time
-- of its start by the clock that made cron start it.
local function has_plain_success()
  if job.asked == 0 or job.asked == job.done_asked or job.asked > now + AHEAD_MS then return false end
  local started = tonumber(job.marker:match(' rlock:1:%x+:[^:]*:[^:]*:%d+:(%d+):')) or job.asked
  return math.min(started, job.asked + AHEAD_MS) + EARLY_MS >= run.start
end

local function is_done()
  if run.id == 0 then return has_succeeded_in_period(run.every, run.asked, job.asked) end
  return is_covered_by(job.done_id, job.done_start, job.done_next) or has_plain_success()
end

local function is_in_tried_period()
  return is_covered_by(job.try_id, job.try_start, job.try_next)
end

-- Does another run with --every hold the lock?  If the caller does so, too, it is nested in that
-- run, and only a part of its attempt.
local function other_attempt_runs()
  return job.token and job.token ~= run.token and find_member_if_holder(job.token, '-1')
end

local function set_done()
  job.done_id, job.done_start, job.done_next, job.done_asked = run.id, run.start, run.next, job.asked
end

-- Adds a row to the history.  One run with a smaller --history removes nothing; the second does.
-- Returns true if period_key has to be written.
local function add_row(member, at)
  local size, before = call_catching_wrongtype('ZCARD', runs_key) or 0, job.shrink_to
  local count = run.history
  job.shrink_to = 0
  if size > count and before == 0 then
    job.shrink_to, count = count, size + 1
  elseif size > count then
    count = math.max(count, before)
  end
  add_run_to_history(member, at, count, run.keep)
  return job.shrink_to ~= before
end

-- Removes the row 'missed' if this time is in its period, which has got a run after all.
local function remove_missed_row(at)
  if at >= job.missed_next then return end
  local score = format_integer(job.missed_at)
  for _, row in ipairs(call_catching_wrongtype('ZRANGEBYSCORE', runs_key, score, score) or {}) do
    if row:find(' missed ') then call('ZREM', runs_key, row) end
  end
  job.missed_next = 0
end

-- The caller has got the lock at acquired_at.  A request that arrives twice counts once.
local function record_start(acquired_at)
  local is_attempt = run.every > 0 and not other_attempt_runs()
  if is_attempt then remove_missed_row(run.start) end
  local has_changed = run.history > 0 and not call_catching_wrongtype('ZSCORE', runs_key, run.token)
    and add_row(run.token, acquired_at)
  if not is_attempt then return has_changed and write_period(run.keep) end
  if not is_in_tried_period() then
    job.try_id, job.try_start, job.try_next = run.id, run.start, run.next
    job.tries, job.stopped, job.token = 0, 0, nil
  end
  if job.token ~= run.token then job.tries = job.tries + 1 end
  job.token, job.limit = run.token, run.limit
  write_job_as_due()
end
