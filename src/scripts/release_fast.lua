-- release_fast.lua: releases an exclusive lock if nobody waits for it.
--
-- KEYS: 1 the lock, 2 its queue, 3 its nested runs
-- ARGV: 1 the caller's token
--
-- Returns:
--   {OK}            The lock is released.
--   {HELD, holder}  Somebody else holds the lock.
--   {FREE, ''}      Nobody holds the lock.
--   {NEEDS_FULL_SCRIPT}
--     Call release.lua: somebody waits, or there are nested runs.  This script has changed nothing.
local call = redis.call
if call('EXISTS', KEYS[2], KEYS[3]) > 0 then return {NEEDS_FULL_SCRIPT} end

local value = redis.pcall('GET', KEYS[1])
if value == ARGV[1] then
  call('DEL', KEYS[1])
  return {OK}
end
if type(value) == 'table' and not value.err:find('WRONGTYPE') then return value end

-- The caller does not hold the lock, unless this server is a replica with outdated data.  To rule
-- that out, try a write, which fails on a replica.  The queue does not exist, so DEL is harmless.
call('DEL', KEYS[2])
if type(value) == 'string' then return {HELD, value:sub(1, 1024)} end
return {value and HELD or FREE, ''}
