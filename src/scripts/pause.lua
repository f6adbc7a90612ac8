-- pause.lua: begins or ends one pause of a job.
-- include: lock_state.lua wrong_type.lua queue.lua job_store.lua pauses.lua links.lua
--
-- Arguments:
--   token    the token of the pause
--   length   for how long it lasts.  Without this, the pause ends
--   timed    the length is from -t
--   checks   the pause has begun before, so change nothing
--   channel  the job's channel (status.lua)
--   outer    the tokens of the caller's outer runs and sections, separated by spaces
--
-- Returns:
--   {OK, runner}       The pause is in force.  runner is the token of a run that is part of the job,
--                      or '' if no command is left.  README.md has the rule.
--   {OK, holder, 1}    The pause is in force, and only a command outside the job is using the lock.
--   {FREE, ''}         The pause has ended.
--   {HELD, token}      Another pause has the same note, and nothing has changed.
--   {WRONG_TYPE, key}
--
-- A pause stays in the set for a while after its end, so that a request that arrives late, or twice,
-- cannot begin it again.
local REMEMBER_MS = 600000
local token = args.token

local function get_note(of_token)
  return of_token:match('[^:]*$')
end

local function store(score, member)
  call('ZADD', pause_key, format_integer(score), member)
  call('PEXPIREAT', pause_key, format_integer(math.max(get_highest_score(pause_key), now) + REMEMBER_MS))
end

-- The digits of a run with a command end in 570b01 (STOP_DIGITS in holder_token.c).  A token from
-- --acquire or --min-hold has no command.  If another program holds the lock, it may run one.
local function has_command(of_token)
  return of_token:find('^rlock:1:%x+570b01:') or not of_token:find('^rlock:1:')
end

-- If a run's parent has ended while it waited for its turn, it holds the lock without a link.  Its
-- member as a waiter still names that parent, even after it has expired.
local function link_former_waiters()
  local waiter_of = {}
  for _, member in ipairs(list_members('(0', '+inf')) do
    if member.kind then waiter_of[member.token:sub(41)] = member end
  end
  for _, holder in ipairs(holders) do
    link_of[holder.digits] = link_of[holder.digits] or waiter_of[holder.token:sub(41)]
  end
end

-- Returns the digits of the runs that the caller is inside of, as a set.
local function find_outer_runs()
  local is_outer = {}
  for outer in (args.outer or ''):gmatch('%S+') do
    for _, digits in ipairs((get_lineage(get_digits(outer)))) do
      is_outer[digits] = true
    end
  end
  return is_outer
end

local function find_attempt(digits)
  for _, schedule in ipairs(schedules) do
    if schedule.token and get_digits(schedule.token) == digits then return schedule end
  end
end

-- Is this run an attempt, or may it have been one?  The record names only the last attempts, so a
-- run that has ended may have been one.  After --forget, the record names none.  No attempt starts
-- during a pause, so only a run that started before the oldest pause can then be one.
local function may_be_attempt(digits)
  local holder = holder_of[digits]
  if not holder then return not link_of[digits] or find_attempt(digits) end
  if schedules[1] then return find_attempt(digits) end
  return has_command(holder.token) and (get_start(holder.token) or now + 1) <= read_pauses(after_now)[1].since
end

local function is_part_of_job(holder, is_outer)
  for _, digits in ipairs((get_lineage(holder.digits))) do
    if not is_outer[digits] and may_be_attempt(digits) then return true end
  end
end

-- An attempt that still needs other locks has not started, and start_job.lua will skip it.
local function may_be_running(holder)
  local attempt = find_attempt(holder.digits)
  return has_command(holder.token) and not (attempt and attempt.open == WAITS)
end

-- No command holds the lock, but a run that has waited for its turn may be about to start.  If there
-- is a holder, such as one from --acquire, the run may have to wait for it without a limit.
-- If such a run is killed before it starts, its member stays for up to WAITING_MS (two minutes), and
-- --pause waits for it that long.
local function reply_with_waiter(waiters)
  local is_held
  for _, holder in ipairs(holders) do
    is_held = is_held or keeps_out(holder) and 1 or nil
  end
  for _, waiter in ipairs(waiters) do
    if waiter.parent ~= '' and has_command(waiter.token) then return {OK, clip(waiter.token), is_held} end
  end
  return {OK, ''}
end

local function reply_with_runner()
  read_job()
  -- Try to answer without reading all runs: --pause asks twice a second, and an attempt may have a
  -- thousand nested runs.
  local running = not args.outer and find_running_attempt()
  if running and running.open ~= WAITS then return {OK, clip(running.token)} end

  local waiters = read_links()
  link_former_waiters()

  local is_outer, other = find_outer_runs()
  for _, holder in ipairs(holders) do
    if is_outer[holder.digits] then
      waiters = {} -- they may be waiting for the caller
    elseif may_be_running(holder) then
      if is_part_of_job(holder, is_outer) then return {OK, clip(holder.token)} end
      other = other or holder.token
    end
  end
  return other and {OK, clip(other), 1} or reply_with_waiter(waiters)
end

if find_key_of_wrong_type({[pause_key] = 'ZCARD'}) then return reply_wrong_type(pause_key) end

-- A server whose memory is full allows this first write, and a replica refuses it.
call('ZREMRANGEBYSCORE', pause_key, format_integer(REMEMBER_MS - now), format_integer(now - REMEMBER_MS))

local own, twin
for _, pause in ipairs(read_pauses('-inf')) do
  if pause.token == token then
    own = pause
  elseif pause.ends > now and get_note(pause.token) == get_note(token) then
    twin = pause
  elseif pause.ends > 0 and pause.ends <= now then
    -- Record that this pause has ended.  Otherwise, if the clock were set back, it would be in
    -- force again, next to a new pause with the same note.
    store(-pause.ends, pause.member)
  end
end

if not args.length then store(-now, own and own.member or '0 0 ' .. token) end
if not args.length or own and own.ends <= now or not own and args.checks then return {FREE, ''} end
if twin and not own then return {HELD, clip(twin.token)} end

if not own then
  store(now + number_arg('length'), now_text .. (args.timed and ' 1 ' or ' 0 ') .. token)
  notify_all_waiters(token)
  try('PUBLISH', args.channel, 'look')
end

return reply_with_runner()
