-- nested_run.lua: decides whether a nested run gets the lock that its outer run holds.  A nested
-- run is an rlock that was started by the command of another rlock, the outer run.  The build puts
-- this text in front of the scripts that acquire a lock.
--
-- The kind of a lock is 'x0' (exclusive), 's0' (shared) or 'jN' (N slots).  lock_kind is the kind
-- in which the lock is held now.

-- If an outer run holds the lock, the caller gets it at once, without waiting in the queue.
-- Otherwise there would be a deadlock: the waiters wait for the outer run, which waits for the
-- caller.  outer_list has the tokens of the caller's outer runs, separated by blanks.
--
-- Returns OK if the caller now holds the lock, DEADLOCK if it would wait forever, and nil if it has
-- to ask for the lock like any other run.
local function join_outer_run_or_find_deadlock(kind, token, ttl_ms, outer_list)
  local outer_tokens = {}
  local nested_in_holder = false
  for outer_token in outer_list:gmatch('%S+') do
    outer_tokens[outer_token] = true
    -- In a lock with slots, each run needs a slot of its own.  The slot '-1' makes this call
    -- ignore the holders of slots.
    nested_in_holder = nested_in_holder or find_member_if_holder(outer_token, '-1')
  end
  if nested_in_holder and lock_kind == 'x0' then
    -- PEXPIREAT comes first, although the key may not exist yet: if the Redis user lacks the
    -- permission for it, the script has to fail before it has changed anything.
    call('PEXPIREAT', nested_key, format_integer(now + ttl_ms))
    if not lock_has_nested_runs() then
      call('DEL', nested_key)
      call('ZADD', nested_key, format_integer(now + ms_until_free()), lock_value)
      lock_value = lock_value .. NESTED
    end
    renew_lease(token, ttl_ms)
    return OK
  end
  if nested_in_holder and kind == 's0' then
    add_holder(kind, token, ttl_ms, -1)
    return OK
  end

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
