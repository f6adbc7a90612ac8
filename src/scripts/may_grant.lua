-- may_grant.lua: the one place that decides whether a script may grant the lock.  The fast scripts
-- use it, too, so it needs nothing but the key of outage.lua, which is KEYS[4].

local function may_grant()
  return redis.pcall('GET', KEYS[4]) ~= 'wait'
end
