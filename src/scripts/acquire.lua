-- acquire.lua: acquires the lock for the caller, puts the caller in the queue, or
-- confirms that it holds the lock.  The caller is the rlock process that sent the script.
-- The build puts the text of these files in front of this script:
-- include: lock_state.lua holders_and_slots.lua queue.lua nested_run.lua
--
-- KEYS: lock_key, queue_key, nested_key (the tokens of nested runs), done_key (the marker of
-- --once), fence_key (the last fencing token), and
--   6 newest_key  the ticket and the token of the last run with --supersede
-- ARGV:
--   1 the caller's entry for the queue, 'KIND:TTL:ONCE:TOKEN'.  KIND is 'x0' (exclusive), 's0'
--     (shared) or 'jN' (N slots), TTL is the lease in ms, and ONCE is 1 with --once, otherwise 0
--   2 what to do if the lock is held: 0 leaves the queue; 1 enters it; 2 also enters it, and
--     means that the caller was in the queue before, so that a missing entry shows that the
--     server has lost the queue
--   3 the caller's ticket, or 0 if it has none yet.  The queue is sorted by ticket, lowest first
--   4 the caller's slot, in case the caller already holds the lock: a number, -1 for none, or
--     '?' if it is not known
--   5 the tokens of the outer runs, under which the caller was started, separated by blanks
--   6 1 to get a fencing token, otherwise 0
--   7 1 to remove all waiters with lower tickets (--supersede), otherwise 0
--
-- Returns:
--   {OK, number of waiters, slot or -1, fencing token or ''}
--     The caller holds the lock, and its lease begins now.
--   {HELD, holder, ms or -1, rank, ticket}
--     Somebody else holds the lock, or is next in the queue.  If nobody renews or releases the
--     lock, it becomes free after this number of ms (-1: never).  The rank is the number of
--     waiters before the caller.  The ticket is 0 if a new caller does not enter the queue.
--   {DONE, marker}
--     The command need not run again (--once).  The marker says who has run it, and when.
--   {SUPERSEDED, token}
--     The run with this token has superseded the caller.  The caller is not in the queue
--     any more.  It may have been granted the lock before, so it has to release it.
--   {ASK_AGAIN, ticket}
--     The caller uses --supersede, and has entered the queue.  It has to call the script
--     again, with this ticket.
--   {DEADLOCK, kind}
--     An outer run of the caller holds the lock, so the caller would wait forever.
--   {WRONG_TYPE, key}
--     This key has a type or form that rlock cannot use.  Any string in lock_key counts as a lock.
--   {OTHER_KIND, kind}
--     Others use the lock as this kind, and the caller wants a different number of slots, or only
--     one side uses slots.  This is a mistake of the user, so the caller does not wait.
--
-- A request that arrives twice takes effect only once, since the token is the same.
--
-- If somebody holds the lock or waits for it, a new caller does what a waiter does: it enters the
-- queue, grants the lock to the first waiters, and leaves the queue if it does not want to wait.
-- So it overtakes only waiters that count as dead, because they are not subscribed to messages.
--
-- If a server's memory is full, it looks at the first write of a script to decide whether the
-- script may run.  For a new lock, this has to be a write that needs memory (SET or ZADD), so
-- that such a server refuses it.
local REMEMBER_MS = 2592000000 -- fence_key and newest_key expire after 30 days
local QUEUE_TTL_MS = 120000 -- the queue expires this long after the last request of a waiter
local SOON_MS = 50 -- if the queue was lost, older waiters get this time to enter it again

local newest_key = KEYS[6]
local entry, queue_mode, ticket = ARGV[1], ARGV[2], ARGV[3]
local is_new = ticket == '0'
local kind, ttl_ms, once, token = parse_entry(entry)
ttl_ms = tonumber(ttl_ms)
local now_us = time[1] * 1000000 + time[2]

for key, command in pairs({
  [lock_key] = 'EXISTS', [queue_key] = 'ZCARD', [nested_key] = 'ZCARD',
  [done_key] = 'GET', [fence_key] = 'GET', [newest_key] = 'GET'
}) do
  local _, is_other_type = call_catching_wrongtype(command, key)
  if is_other_type or key == lock_key and lock_kind == NOT_A_LOCK then
    -- Only the primary may give this answer, since the data of a replica can be old.  This
    -- SET changes nothing, because the key exists, but a replica refuses it.
    call('SET', key, '', 'NX', 'PX', 1)
    return {WRONG_TYPE, key}
  end
end

local function leave_queue()
  return call('ZREM', queue_key, entry) == 1
end

-- Returns the answer OK.  With --fence, it first makes and stores a new fencing token.
local function make_fence_and_reply_acquired(slot)
  local fence = ''
  if ARGV[6] == '1' then
    -- The fencing token is at least the current time.  So it grows even if the server has lost
    -- the last fencing token.
    local last_fence = tonumber(call('GET', fence_key) or 0) or 0
    fence = format_integer(math.max(last_fence + 1, now_us))
    call('SET', fence_key, fence, 'PX', REMEMBER_MS)
  end
  return {OK, call('ZCARD', queue_key), slot, fence}
end

local newest_ticket, newest_token =
  (call('GET', newest_key) or ''):match('^(%d+) (.*)')
newest_ticket = tonumber(newest_ticket) or 0
if not is_new and tonumber(ticket) < newest_ticket then
  -- A newer run has superseded the caller.  Even if the caller holds the lock, do not release it:
  -- this request may be late, and the caller's command may already be running.
  leave_queue()
  return {SUPERSEDED, newest_token}
end
local supersedes = ARGV[7] == '1'
if supersedes and tonumber(ticket) > newest_ticket then
  call('SET', newest_key, ticket .. ' ' .. token, 'PX', REMEMBER_MS)
  -- Remove the older waiters, but only a limited number, so that the script does not block the
  -- server.  Send them the message 'look', which makes them ask again at once.  Each older waiter,
  -- removed or not, learns that it is superseded when it next asks.
  for _, other in ipairs(call('ZRANGEBYSCORE', queue_key, '-inf', '(' .. ticket,
    'LIMIT', 0, STEP_WAITERS)) do
    call('ZREM', queue_key, other)
    redis.pcall('PUBLISH', get_channel(other:match('rlock:1:.*') or ''), 'look')
  end
end

local member = find_member_if_holder(token, ARGV[4])
if once == '1' and call('EXISTS', done_key) == 1 then
  local changed = leave_queue() or member
  if member then remove_holder(member, token, 0) end
  grant_to_waiters_in_steps(changed)
  return {DONE, call('GET', done_key)}
end
if member then
  renew_lease(member, ttl_ms)
  leave_queue()
  return make_fence_and_reply_acquired(get_slot(member))
end

-- All users of a lock with N slots have to use the same N.  If somebody asks for another N, or
-- for the lock without slots, that is a mistake, so the answer is an error.
local function refuse_if_slot_count_differs(other_kind)
  if other_kind and other_kind ~= kind and (other_kind .. kind):find('j') then
    leave_queue()
    return {OTHER_KIND, other_kind}
  end
end

local clash = refuse_if_slot_count_differs(lock_kind)
if clash then return clash end

-- If an outer run of the caller holds the lock, the caller must not wait in the queue.
local nested_code = join_outer_run_or_find_deadlock(kind, token, ttl_ms, ARGV[5])
if nested_code then
  leave_queue()
  if nested_code == DEADLOCK then return {DEADLOCK, lock_kind} end
  return make_fence_and_reply_acquired(-1)
end

if is_new and not lock_kind and call('ZCARD', queue_key) == 0 and kind == 'x0'
  and not supersedes then
  add_holder(kind, token, ttl_ms)
  -- Renew as a test: if the Redis user lacks the permission to renew, the error comes now, and not
  -- when the command is already running.
  renew_lease(token, ttl_ms)
  return make_fence_and_reply_acquired(-1)
end

if is_new then
  ticket = format_integer(math.max(now_us, newest_ticket + 1,
    (get_highest_score(queue_key) or 0) + 1))
end
local has_joined = call('ZADD', queue_key, 'NX', ticket, entry) == 1
if not has_joined then
  -- The caller is already in the queue, but may not have got the answer with its ticket.  It
  -- keeps its place.
  local rank = call('ZRANK', queue_key, entry)
  ticket = format_integer(call('ZRANGE', queue_key, rank, rank, 'WITHSCORES')[2])
  is_new = false
end
-- If the server refuses PEXPIRE, the queue might never expire.  So leave the queue, and return the
-- error.
local reply = redis.pcall('PEXPIRE', queue_key, QUEUE_TTL_MS)
if type(reply) == 'table' then
  leave_queue()
  return reply
end

-- A caller with --supersede first only gets its ticket, and removes the other waiters with its
-- next request.  If it did both at once, a late copy of the request would get a newer ticket,
-- and remove waiters that came after the caller, and the caller itself.
if supersedes and ARGV[3] == '0' then return {ASK_AGAIN, ticket} end

-- The caller has a ticket, but was missing from the queue.  Perhaps the server has lost the queue,
-- another script has removed this waiter because it seemed dead, or the waiter has a new token
-- after a timeout.  Waiters with older tickets may be missing, too, so do not grant the lock
-- before they can ask again.  If the server has lost the queue, tell them to do that.
if has_joined and not is_new and queue_mode ~= '0' then
  if queue_mode == '2' then
    local channels = get_channel(token):sub(1, 14) .. '*'
    for _, channel in ipairs(redis.pcall('PUBSUB', 'CHANNELS', channels)) do
      redis.pcall('PUBLISH', channel, 'look')
    end
  end
  return {HELD, get_holder(), get_slot_if_free(kind) and SOON_MS or ms_until_free(),
    call('ZRANK', queue_key, entry), ticket}
end

local slot, _, more = grant_to_waiters(entry, false)
if slot then
  if more then grant_to_waiters_in_steps(true) end
  return make_fence_and_reply_acquired(slot)
end

-- grant_to_waiters has removed the dead waiters at the head of the queue.  If nobody holds the
-- lock, the first waiter is its next holder, so compare the number of slots with that waiter's.
if not more then
  local first_kind = parse_entry(call('ZRANGE', queue_key, 0, 0)[1] or '')
  clash = refuse_if_slot_count_differs(lock_kind or first_kind)
  if clash then return clash end
end

-- grant_to_waiters handles a limited number of waiters.  If there are more, the caller has to ask
-- again at once.  A rank of 0 and a time of 0 ms make it do so.
local rank = more and 0 or call('ZRANK', queue_key, entry)
-- A new caller that does not stay in the queue gets no ticket: once its entry is removed, the next
-- waiter could get the same number.
if queue_mode == '0' then
  leave_queue()
  if is_new then ticket = '0' end
end
return {HELD, get_holder(), more and 0 or ms_until_free(), rank, ticket}
