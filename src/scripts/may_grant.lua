-- may_grant.lua: the one place that decides whether a script may grant the lock: not during a
-- hold-back.  The fast scripts use it, too, so it needs only KEYS[4], the outage_key of outage.lua.

local function may_grant()
  return redis.pcall('GET', KEYS[4]) ~= 'wait'
end
