-- pause.lua: begins or ends one pause of a job.
-- include: lock_state.lua wrong_type.lua queue.lua job_store.lua pauses.lua links.lua
--
-- Arguments:
--   token    the token of the pause
--   length   for how long it lasts.  Without this, the pause ends
--   timed    the length is from -t
--   checks   the pause has begun before, so change nothing
--   channel  the job's channel (status.lua)
--
-- Returns:
--   {OK, runner}       The pause is in force.  runner is the token of the attempt that runs, or of a
--                      nested run that has outlived it, or ''.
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

local function find_runner()
  read_job()
  local running = find_running_attempt()
  -- A run that still needs other locks meets the pause in start_job.lua.
  if running then return running.open ~= WAITS and running.token end

  read_links()
  for _, holder in ipairs(holders) do
    local _, lineage = get_lineage(holder.digits)
    for _, schedule in ipairs(schedules) do
      if schedule.token and lineage[get_digits(schedule.token)] then return holder.token end
    end
  end
end

if find_key_of_wrong_type({[pause_key] = 'ZCARD'}) then return reply_wrong_type(pause_key) end

-- A full server allows this first write, and a replica refuses it.
call('ZREMRANGEBYSCORE', pause_key, format_integer(REMEMBER_MS - now), format_integer(now - REMEMBER_MS))

local own, twin
for _, pause in ipairs(read_pauses('-inf')) do
  if pause.token == token then
    own = pause
  elseif pause.ends > now and get_note(pause.token) == get_note(token) then
    twin = pause
  elseif pause.ends > 0 and pause.ends <= now then
    -- If the clock is set back, it must not return next to a new pause with its note.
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

return {OK, clip(find_runner())}
