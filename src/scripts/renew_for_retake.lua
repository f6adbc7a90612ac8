-- renew_for_retake.lua: renews the lock of a run with --on-lost retake.
-- include: lock_state.lua outage.lua
-- function renew: renew.lua
--
-- The arguments and the answers are as for renew.lua, but with the server's ID after OK.
local answer = renew()
if answer[1] ~= OK then return answer end
answer[2] = reply_with_identity(args.token, args.ttl)[2]
return answer
