-- leave.lua: removes a waiter from the queue if it is the only one.  A server that was frozen may
-- drop the connection before it has read all of release.lua, which follows.  Other waiters would
-- remove the entry, but without them, it would stay until the queue expires.
--
-- KEYS: 1 the lock, 2 its queue
-- ARGV: 1 the caller's entry
if redis.call('ZCARD', KEYS[2]) == 1 then redis.call('ZREM', KEYS[2], ARGV[1]) end
