-- may_use_digests.lua: may the caller's user run EVALSHA?  Unlike a refused command, this question
-- leaves nothing in the ACL LOG.
--
-- KEYS: 1 the lock
--
-- Returns 1 or 0, or nil if the server cannot tell, as before Redis 7.
if not redis.acl_check_cmd then return end

-- Since Valkey 9.1, acl_check_cmd is not safe with every module, so call it only if Lua is the only
-- module.  A user without +info is refused INFO here, as when a run waits (server_identity.lua).
if (redis.VALKEY_VERSION_NUM or 0) >= 0x090100 then
  local modules = redis.pcall('INFO', 'modules')
  if type(modules) ~= 'string' then return end
  for name in modules:gmatch('module:name=([^,]*)') do
    if name ~= 'lua' then return end
  end
end

-- The call fails if the server does not have the command.
local _, is_allowed = pcall(redis.acl_check_cmd, 'EVALSHA', '', 1, KEYS[1])
return is_allowed == true and 1 or 0
