-- outage.lua: keeps waiters from starting while the holder from before an outage may still run.
-- include: lock_state.lua may_grant.lua
--
-- outage_key usually does not exist.  Otherwise it is one of these strings:
--   'wait'    A waiter has found the lock free after an outage.  Until the key expires, the lock is
--             granted to nobody in the queue, so that its holder can return, or stop its command.
--   'over'    The holder has released the lock after an outage, so waiters that return later have
--             nothing to wait for.
--   a token   The holder uses --on-lost retake.  The key expires just before the lock.  So if the
--             lock is missing while the key is there, somebody has broken the lock.
local OVER_MS = 10000 -- every waiter that can reach the server has asked again by then

local function read_outage()
  return redis.pcall('GET', outage_key)
end

-- Returns for how many ms waiters are still held back, or false.
local function hold_back_left_ms()
  return not may_grant() and call('PTTL', outage_key)
end

local function hold_waiters_back(ms)
  call('SET', outage_key, 'wait', 'NX', 'PX', ms)
end

local function end_hold_back()
  redis.pcall('SET', outage_key, 'over', 'PX', OVER_MS)
end
