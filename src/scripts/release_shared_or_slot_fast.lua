-- release_shared_or_slot_fast.lua: releases a shared lock or a slot if nobody waits for it.
--
-- KEYS: 1 the lock, 2 its queue
-- ARGV:
--   1 the caller's member in the sorted set of the lock: 's0:TOKEN' for a shared lock, or
--     'jN:SLOT:TOKEN' with -j N.  A member's score is the time when its lease expires.
--   2 the member 'jN:SLOT:', which marks the slot as released; '' for a shared lock
--
-- Returns:
--   {OK}                 The lock is released.
--   {NEEDS_FULL_SCRIPT}  Call release.lua: somebody waits, or the caller does not hold the lock any
--                        more.  This script has changed nothing.
local call = redis.call
local expires_at = redis.pcall('ZSCORE', KEYS[1], ARGV[1])
local time = call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
if call('EXISTS', KEYS[2]) > 0 or type(expires_at) ~= 'string'
  or tonumber(expires_at) <= now then
  return {NEEDS_FULL_SCRIPT}
end

-- This DEL changes nothing, since there is no queue.  But a server whose memory is full allows
-- the ZADD below only if the script has already written.  The DEL also makes the script fail
-- before any change on a read-only replica, or if the user lacks the permission for DEL.
call('DEL', KEYS[2])
-- ZADD comes before ZREM: Redis deletes a set without members, and its expiry with it.
if ARGV[2] ~= '' then call('ZADD', KEYS[1], 0, ARGV[2]) end
call('ZREM', KEYS[1], ARGV[1])
-- The key has to expire when the last of the remaining leases does.
local last_end = call('ZRANGE', KEYS[1], -1, -1, 'WITHSCORES')[2]
if last_end and tonumber(last_end) > now then
  -- A server may write the score as 1.8e+12, which PEXPIREAT does not accept.
  call('PEXPIREAT', KEYS[1], string.format('%.0f', last_end))
else
  call('DEL', KEYS[1])
end
return {OK}
