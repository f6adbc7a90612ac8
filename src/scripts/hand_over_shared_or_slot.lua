-- hand_over_shared_or_slot.lua: like release_shared_or_slot_fast.lua, but if somebody waits, it
-- grants the slot to the first waiter.  The last reader grants the lock to a writer.
-- include: grant.lua
-- function release: release_shared_or_slot_fast.lua
--
-- KEYS: 1 the lock, 2 its queue, 4 the key of outage.lua
-- ARGV and the answers are those of release_shared_or_slot_fast.lua, and:
--   {RELEASED_MORE_WAITERS}  The first waiter has the lock.  Call release.lua for the other waiters.
local call, lock_key = redis.call, KEYS[1]
local answer = release()
if answer[1] == OK then return answer end
local time = call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
if (tonumber(redis.pcall('ZSCORE', lock_key, ARGV[1])) or 0) <= now then return answer end

local kind, slot = ARGV[2]:match('(.*):(.*):')
local token, ms
if slot then
  token, ms = call_first_waiter(kind, 'grant:' .. slot)
elseif call('ZCARD', lock_key) == 1 then
  token, ms = call_first_waiter('x0', 'grant')
end
if not token then return answer end
if slot then
  call('ZADD', lock_key, string.format('%.0f', now + ms), ARGV[2] .. token)
  call('ZREM', lock_key, ARGV[1])
  call('PEXPIREAT', lock_key,
    string.format('%.0f', call('ZRANGE', lock_key, -1, -1, 'WITHSCORES')[2]))
else
  call('SET', lock_key, token, 'PX', ms)
end
return reply_granted()
