-- start_job.lua: starts a job that had to take further locks after its own.
-- include: lock_state.lua every.lua skip_for_pause.lua
--
-- Arguments: as for every.lua, plus:
--   token  the caller's token
--
-- Returns:
--   {OK}               The start is recorded.
--   {PAUSED, token}    The job is paused, as in acquire_job.lua.  The caller has to release the lock.
--   {FREE, holder}     The caller has lost the lock.
--
-- A replica refuses the first write, which changes nothing, so only the primary can answer.
call_catching_wrongtype('ZREM', queue_key, '')
if not find_member_if_holder(args.token, '?') then return {FREE, get_holder()} end

read_run_and_job(args.token)
local skip = own and not is_counted() and not other_attempt_runs() and skip_if_paused()
if skip then return skip end

record_acquired(now)
return {OK}
