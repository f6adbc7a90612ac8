-- hand_over.lua: like release_fast.lua, but if somebody waits, it tries to grant the lock to the
-- first waiter, which may ask for an exclusive or a shared lock.
-- include: grant.lua
-- function release: release_fast.lua
--
-- KEYS and ARGV are as for release_fast.lua, and KEYS[4] is the hold-back (outage.lua).  There is
-- one more answer:
--   {RELEASED_MORE_WAITERS}  The first waiter has the lock.  Call release.lua for the other waiters.
local call, lock_key = redis.call, KEYS[1]
local answer = release()
if answer[1] ~= NEEDS_FULL_SCRIPT or call('EXISTS', KEYS[3]) > 0
  or redis.pcall('GET', lock_key) ~= ARGV[1] then
  return answer
end

local token, ms, kind = call_first_waiter('[xs]0', 'grant')
if not token then return answer end
if kind == 'x0' then
  call('SET', lock_key, token, 'PX', ms)
else
  local time = call('TIME')
  call('DEL', lock_key)
  call('ZADD', lock_key, string.format('%.0f', time[1] * 1000 + math.floor(time[2] / 1000) + ms),
    's0:' .. token)
  call('PEXPIRE', lock_key, ms)
end
return reply_granted()
