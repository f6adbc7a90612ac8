-- leave_joined.lua: like leave.lua, for a run that may have joined a holder.  It also ends that
-- run's lease, which would keep the turn.  release_fast.lua leaves such a run alone.
-- function leave: leave.lua
--
-- KEYS and ARGV are as for leave.lua, with the key of the nested runs.
leave()

local token = ARGV[1]:match('rlock:.*')
for _, member in ipairs(redis.call('ZRANGE', KEYS[3], 0, -1)) do
  if member:sub(-#token) == token then redis.call('ZADD', KEYS[3], 1, member) end
end
