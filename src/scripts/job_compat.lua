-- job_compat.lua: shares a job with version 0.1.0 (1053dab) and version 1.0.0, which keep one
-- schedule per lock, in other keys.  This version also writes the watched schedule to those keys.
-- If they have changed since then, an old version has run, and their contents take precedence.
-- include: job_record.lua
--
-- job_key (both versions) is 'EVERY OVERDUE_AFTER ASKED MARKER'.  --list finds jobs by this key.
-- period_key (version 1.0.0) has the numbers in PERIOD_FIELDS, the last attempt's token or
-- '-', and the crontab expression, separated by spaces.  The names mean the same as in
-- job_record.lua, but the id of a duration is 0.
local PERIOD_FIELDS = 'every overdue_after asked done_id done_start done_next done_asked id due ' ..
  'due_after timed try_id try_start try_next tries limit stopped missed_at missed_next shrink_to'
local EARLY_MS = SCHEDULE_EARLY_MS

-- If read_compat_keys finds a new success that an old version has recorded with --every DUR, this
-- is when that run first asked for the lock.  acquire_job.lua removes the period's 'missed' row.
local compat_success_at

-- Returns the values for job_key (false without --every) and period_key.
local function format_compat_keys()
  local watched = schedules[1] or parse_line('')
  local id = math.max(watched.id, 0)
  local values = {
    asked = job.asked, shrink_to = job.shrink_to, id = id, try_id = id,
    try_start = id == 0 and watched.try_asked or watched.try_start,
    done_id = 0, done_start = 0, done_next = 0, done_asked = 0
  }
  for i = #schedules, 1, -1 do
    local s = schedules[i]
    if s.id > 0 and s.done_next > 0 then
      values.done_id, values.done_start, values.done_next, values.done_asked =
        s.id, s.done_start, s.done_next, s.done_asked
    end
  end
  local words = {}
  for name in PERIOD_FIELDS:gmatch('%S+') do
    words[#words + 1] = format_integer(values[name] or watched[name])
  end
  return schedules[1] and table.concat(words, ' ', 1, 3) .. ' ' .. (job.marker or '') or false,
    table.concat(words, ' ') .. ' ' .. (watched.token or '-') .. ' ' .. (watched.text or '')
end

local function parse_period(text)
  local period, at = {}, 1
  for name in PERIOD_FIELDS:gmatch('%S+') do
    local value, rest = text:match('^(%d+) ()', at)
    period[name], at = tonumber(value or 0), rest or at
  end
  period.token, period.text = text:match('^(%S+) (.*)', at)
  if period.token == '-' then period.token = nil end
  return period
end

-- Returns the time at which the run with this token or marker started, by the clock of its host.
local function get_start(text)
  return tonumber(text:match('rlock:1:%x+:[^:]*:[^:]*:%d+:(%d+):'))
end

local function read_successes(period, every, asked, marker)
  local expression_has_succeeded = period.done_id > 0 and period.done_next > 0
  local last_is_new = asked ~= job.asked
  local last_had_duration = period.done_id == 0 or asked ~= period.done_asked
  if expression_has_succeeded then
    local s = find_or_add_schedule(period.done_id)
    if s.done_next ~= period.done_next then
      s.done_start, s.done_next, s.done_asked = period.done_start, period.done_next, period.done_asked
      s.done_marker, s.done_zone, s.done_guess = marker, nil, 0
      s.expires = math.max(s.expires, s.done_next)
      settle_after_success(s)
    end
  end
  if last_is_new and last_had_duration then
    local s = find_or_add_schedule(-every)
    s.done_start = math.min(get_start(marker) or asked, asked + AHEAD_MS) + EARLY_MS
    s.done_next, s.done_asked, s.done_marker = asked + math.ceil(every / 2), asked, marker
    s.expires, compat_success_at = asked + 2 * every, asked
    settle_after_success(s)
  end
end

local function read_attempts(period)
  local s = find_or_add_schedule(period.try_id > 0 and period.try_id or -period.every)
  if s.try_next ~= period.try_next then
    s.try_start, s.try_asked, s.try_next = period.try_start, period.try_start, period.try_next
    s.stopped_by, s.refusal_teller, s.try_guess = nil, nil, 0
  end
  s.tries, s.limit, s.stopped = period.tries, period.limit, period.stopped
  s.expires = math.max(s.expires, s.try_next)
  if s.token ~= period.token then
    note_vanished_attempts()
    s.token, s.began, s.open = period.token, get_start(period.token or '') or 0, 0
  end
end

-- Updates `job` and `schedules` from the two keys, which are false if they do not exist.
local function read_compat_keys(job_text, period_text)
  local every, overdue_after, asked, marker = (job_text or ''):match('^([1-9]%d*) (%d+) (%d+) (.*)$')
  local period = parse_period(period_text or '')
  every, overdue_after, asked = tonumber(every or 0), tonumber(overdue_after or 0), tonumber(asked or 0)
  -- The --forget of an old version leaves schedules_key behind, so discard that record here.
  local is_key_missing = not marker or not period_text
  local has_started_over = asked == 0 and job.asked > 0
  if is_key_missing or has_started_over then parse_record('') end
  job.shrink_to = period.shrink_to
  if not marker then return end
  if asked > 0 then read_successes(period, every, asked, marker) end
  job.asked, job.marker = asked, marker

  -- Version 0.1.0 writes only job_key, so period_key may be out of date.
  local is_current = period.asked == asked
  local has_same_settings = period.every == every and period.overdue_after == overdue_after
  local has_expression = is_current and has_same_settings and period.id > 0
  local s = find_or_add_schedule(has_expression and period.id or -every)
  watch(s)
  s.every, s.overdue_after, s.expires = every, overdue_after, math.max(s.expires, now + 2 * every)
  s.seen = math.max(s.seen, 1) -- the schedule has had a run, but the keys do not say when
  if is_current and period.try_next > 0 then read_attempts(period) end
  if is_current then s.missed_at, s.missed_next = period.missed_at, period.missed_next end
  if not has_expression then return end
  s.text, s.due, s.due_after, s.timed = period.text, period.due, period.due_after, period.timed
  s.expected = math.max(s.expected, s.due, s.try_next, s.missed_next)
  if s.shortest == 0 then s.shortest = every end
end
