-- wake.lua: makes all waiters of a lock ask for it again.  It is sent to a former primary, so that
-- they find out about the new one.
-- include: lock_state.lua queue.lua
--
-- The argument `token` is any token of this lock.
notify_all_waiters(args.token)
