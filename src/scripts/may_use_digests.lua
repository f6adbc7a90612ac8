-- may_use_digests.lua: may the caller's user run EVALSHA?  Unlike a refused command, this question
-- leaves nothing in the ACL LOG.
--
-- KEYS: 1 the lock
--
-- Returns 1 or 0, or nil if the server cannot tell, as before Redis 7.
if not redis.acl_check_cmd then return end

-- The call fails if the server does not have the command.
local _, is_allowed = pcall(redis.acl_check_cmd, 'EVALSHA', '', 1, KEYS[1])
return is_allowed == true and 1 or 0
