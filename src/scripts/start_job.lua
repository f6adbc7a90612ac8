-- start_job.lua: records the start of a job that had to wait for further locks after its own.
-- include: lock_state.lua every.lua
--
-- Arguments: as for every.lua, plus:
--   token  the caller's token
--   held   how long ago the caller got the last of its locks
--
-- Returns {OK}.  If the caller has lost the lock, this changes nothing, and its next renewal finds
-- that out.
--
-- A replica refuses the first write, which changes nothing, so only the primary can answer.
call_catching_wrongtype('ZREM', queue_key, '')
if find_member_if_holder(args.token, '?') then
  read_run_and_job(args.token)
  record_acquired(now - number_arg('held'))
end
return {OK}
