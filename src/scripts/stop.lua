-- stop.lua: asks one holder to stop its command.  It finds the request when it next renews.
-- include: lock_state.lua period.lua
--
-- Arguments:
--   holder  the holder's token
--   who     who asks
--   keep    how long the request is kept
--
-- Returns {OK}.  The request names its holder, so it may arrive late, or twice.
call('SET', stop_key, args.who, 'PX', args.keep)

-- The holder closes its period when it releases the lock, but it may die before that.
read_job()
if job.token == args.holder and job.tries > 0 and find_member_if_holder(args.holder, '-1') then
  job.stopped = 1
  write_period(args.keep)
end
return {OK}
