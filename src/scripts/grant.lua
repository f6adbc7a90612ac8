-- grant.lua: grants the lock to the first waiter, for the two hand_over scripts.  Without them, the
-- holder would learn only from the answer of a fast release that somebody waits, and the next
-- command would start a round trip later.  queue.lua describes the entries of the queue and the
-- messages, and uses the first two definitions of this file.
-- include: may_grant.lua
--
-- KEYS: 1 the lock, 2 its queue, 4 the key of outage.lua

local GRANT_MS = SCRIPT_GRANT_MS

-- Returns the name of the Pub/Sub channel on which the waiter with this token is notified.
local function get_channel(token)
  return 'rlock:' .. token:sub(9, 40)
end

-- If the first waiter is alive, may get the lock, and has one of these kinds: sends it the message,
-- removes it from the queue, and returns its token, the length of its lease, and its kind.
-- Otherwise changes nothing, and returns nil.  ZREM is a write that a full server allows.
local function call_first_waiter(kinds, message)
  local try = redis.pcall
  local entry = try('ZRANGE', KEYS[2], 0, 0)[1] or ''
  local kind, ttl_ms, token = entry:match('^(' .. kinds .. '):(%d+):%d:(.*)')
  if token and may_grant() and try('PUBSUB', 'NUMSUB', get_channel(token))[2] == 1
    and tonumber(try('PUBLISH', get_channel(token), message)) then
    redis.call('ZREM', KEYS[2], entry)
    return token, math.min(tonumber(ttl_ms), GRANT_MS), kind
  end
end

-- Returns the answer of a script that has granted the lock to the first waiter.
local function reply_granted()
  return redis.call('EXISTS', KEYS[2]) > 0 and {RELEASED_MORE_WAITERS} or {OK}
end
