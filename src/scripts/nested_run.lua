-- nested_run.lua: lets a nested run hold the lock together with its outer run.  A nested run is an
-- rlock that was started by the command of another rlock, the outer run.
-- include: lock_state.lua shared_and_slots.lua
--
-- The kind of a lock is 'x0' (exclusive), 's0' (shared) or 'jN' (N slots).  lock_kind is the kind
-- in which the lock is held now.  While there are nested runs under an exclusive lock, the sorted
-- set nested_key has the tokens and leases of all holders, including the outer run.

-- If an outer run holds the lock exclusively, or if both runs use it shared, the caller gets it
-- without waiting in the queue.  Otherwise there would be a deadlock: the waiters wait for the
-- outer run, which waits for the caller.  outer_list has the tokens of the caller's outer runs,
-- separated by blanks.
--
-- Returns OK if the caller may hold the lock together with an outer run, DEADLOCK if it would wait
-- forever, and nil if it has to ask for the lock like any other run.
local function check_outer_runs(kind, outer_list)
  local outer_tokens = {}
  local nested_in_holder = false
  for outer_token in outer_list:gmatch('%S+') do
    outer_tokens[outer_token] = true
    -- In a lock with slots, each run needs a slot of its own.  Such holders are stored with the
    -- number of their slot, so this search with '-1', which means no slot, never finds them.
    nested_in_holder = nested_in_holder or find_member_if_holder(outer_token, '-1')
  end
  if nested_in_holder and (lock_kind == 'x0' or kind == 's0') then return OK end

  -- The caller would wait forever if it wants the lock exclusively while an outer run holds it
  -- shared, or if outer runs hold all slots.
  local is_stuck = nested_in_holder
  if next(outer_tokens) and kind:find('j') and kind == lock_kind
    and not get_slot_if_free(kind) then
    is_stuck = true
    for _, other in ipairs(call('ZRANGE', lock_key, 0, -1)) do
      is_stuck = is_stuck and outer_tokens[other:match('^j%d+:%d+:(.*)$')]
    end
  end
  if is_stuck then return DEADLOCK end
end

-- After a change of nested_key: updates the string of the lock and its expiry.  The lock lasts
-- as long as any of its runs has a lease.  If only one run is left, it holds the lock as if there
-- had never been a nested run.
local function update_lock_from_nested_runs()
  call('ZREMRANGEBYSCORE', nested_key, '-inf', now_text)
  local tokens = call('ZRANGE', nested_key, 0, 1)
  local expires_at = get_highest_score(nested_key)
  if #tokens == 0 then
    call('DEL', lock_key)
    lock_kind = false
    return
  end
  lock_value = tokens[1]
  if #tokens == 1 then
    call('DEL', nested_key)
  else
    lock_value = lock_value .. NESTED
    call('PEXPIREAT', nested_key, format_integer(expires_at))
  end
  call('SET', lock_key, lock_value, 'PX', format_integer(expires_at - now))
end

-- Stores a lease of ttl_ms for one of the runs that hold an exclusive lock together.  PEXPIREAT
-- comes first, because a server whose memory is full refuses a script that begins with ZADD.
local function set_lease_of_nested_run(token, ttl_ms)
  local expires_at = format_integer(now + ttl_ms)
  call('PEXPIREAT', nested_key, expires_at)
  call('ZADD', nested_key, expires_at, token)
  update_lock_from_nested_runs()
end

-- Makes a nested run a holder of the exclusive lock that its outer run holds.
local function add_nested_run(token, ttl_ms)
  -- PEXPIREAT comes first, although the key may not exist yet: if the Redis user lacks the
  -- permission for it, the script has to fail before it has changed anything.
  call('PEXPIREAT', nested_key, format_integer(now + ttl_ms))
  if not lock_has_nested_runs() then
    call('DEL', nested_key)
    call('ZADD', nested_key, format_integer(now + ms_until_free()), lock_value)
  end
  set_lease_of_nested_run(token, ttl_ms)
end
