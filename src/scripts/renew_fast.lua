-- renew_fast.lua: renews an exclusive lock.
--
-- KEYS: 1 the lock.  Its other keys, such as the queue, are left out: they might not exist.  While
--   Redis Cluster moves a lock to another server, it refuses scripts that name a missing key.
-- ARGV: 1 the caller's token, 2 the TTL in ms, 3 the caller's stop key.  It has the hash tag of
--   the lock, but is not among the KEYS, since it usually does not exist.
--
-- Returns:
--   {OK}            The lock is renewed: the lease lasts its full time again.
--   {OK, '', who}   The same, and somebody asks the caller to stop.  `who` is an error if the
--                   server lets a script read only its KEYS.
--   {HELD, holder}  Somebody else holds the lock.  holder is '' if the key is not a string.
--   {FREE, ''}      Nobody holds the lock.
--   {NEEDS_JOINED_SCRIPT}
--     There are nested runs: call renew_joined.lua.  This script has changed nothing.
local call, lock_key = redis.call, KEYS[1]
local value = redis.pcall('GET', lock_key)
if value == ARGV[1] then
  call('PEXPIRE', lock_key, ARGV[2])
  local who = redis.pcall('GET', ARGV[3])
  return who and {OK, '', who} or {OK}
end
if type(value) == 'table' and not value.err:find('WRONGTYPE') then return value end
if type(value) == 'string' and value:sub(-7) == '/nested' then return {NEEDS_JOINED_SCRIPT} end

-- The answer is that the caller has lost the lock.  A replica with old data must not give this
-- answer.  Replicas refuse all writes, so make one that changes nothing: set the expiry that the
-- key already has, or call PERSIST if it has none.  A PTTL of 0 is still an expiry, but PEXPIRE 0
-- would delete the key, so use at least 1.
local ttl_ms = call('PTTL', lock_key)
if ttl_ms >= 0 then
  call('PEXPIRE', lock_key, math.max(ttl_ms, 1))
else
  call('PERSIST', lock_key)
end
if type(value) == 'string' then return {HELD, value:sub(1, 1024)} end
return {value and HELD or FREE, ''}
