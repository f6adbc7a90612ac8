-- revoke.lua: undoes a request for the lock that got no answer.  release.lua follows and does the
-- same, but that script is so long that it may arrive late, or never.  This one fits into one packet,
-- and therefore notifies nobody: a waiter finds the lock free when it next checks.  A holder sends it,
-- too, to one of several servers that still owes it an answer.
--
-- KEYS: 1 the lock, 2 its queue, 3 its nested runs (lock_state.lua)
-- ARGV: 1 the caller's entry for the queue, 2 is set if the caller may have joined a holder
local call, try, lock_key, queue_key, nested_key, entry =
  redis.call, redis.pcall, KEYS[1], KEYS[2], KEYS[3], ARGV[1]
local token = entry:match('rlock:.*')

local function find_member(key)
  for _, member in ipairs(try('ZRANGE', key, 0, -1)) do
    if member:sub(-#token) == token then return member end
  end
end

-- Other waiters would remove the entry, but without them, it would stay until the queue expires.
-- A server whose memory is full allows this first write.
try('ZREM', queue_key, try('ZCARD', queue_key) == 1 and entry or '')

local nested = ARGV[2] and find_member(nested_key)
if nested then call('ZADD', nested_key, 1, nested) end

if try('GET', lock_key) == token then call('DEL', lock_key) end

local member = find_member(lock_key)
if member then
  if member:find('^j') then call('ZADD', lock_key, 0, member:sub(1, -#token - 1)) end
  call('ZREM', lock_key, member)
  -- The key expires with the last of the other leases.  A time in the past deletes it.
  call('PEXPIREAT', lock_key, ('%.0f'):format(call('ZRANGE', lock_key, -1, -1, 'WITHSCORES')[2] or 0))
end
