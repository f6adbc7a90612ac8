-- holders.lua: adds a holder to a lock, renews its lease, and removes it.
-- include: lock_state.lua nested_run.lua
--
-- A lock of the kind 'x0' (exclusive) is a string, its holder's token.  's0' (shared) and 'jN'
-- (N slots) are sorted sets with a member for each holder, whose score is the end of its lease.

-- After a change of a lock that is not exclusive: makes its key expire together with the
-- last lease in it, or deletes the key if no lease is valid any more.
local function expire_with_last_lease_or_delete()
  local expires_at = get_highest_score(lock_key)
  if expires_at and expires_at > now then
    call('PEXPIREAT', lock_key, format_integer(expires_at))
  else
    call('DEL', lock_key)
    lock_kind = false
  end
end

-- Gives the lock to this token.  slot and old_member are what get_slot_if_free has returned.
-- The PEXPIREAT below also tests a permission: if the Redis user may not set an expiry, the
-- script fails there, before it has added a holder to a key that would never expire.
local function add_holder(kind, token, ttl_ms, slot, old_member)
  if kind == 'x0' then
    call('SET', lock_key, token, 'PX', ttl_ms)
    call('DEL', nested_key)
    lock_kind = kind
    lock_value = token
    return
  end
  local expires_at = format_integer(now + ttl_ms)
  call('PEXPIREAT', lock_key, expires_at)
  -- If nobody holds the lock, delete its key, which may still contain expired leases.
  if not lock_kind then call('DEL', lock_key) end
  if old_member then call('ZREM', lock_key, old_member) end
  if kind == 's0' then call('ZREMRANGEBYSCORE', lock_key, '-inf', now_text) end
  call('ZADD', lock_key, expires_at, make_member(kind, token, slot))
  lock_kind = kind
  expire_with_last_lease_or_delete()
end

-- Makes the lease of a holder last ttl_ms from now.  A server whose memory is full refuses a script
-- whose first write needs memory, as ZADD does.  So each case begins with PEXPIRE or PEXPIREAT,
-- which needs none; the server then allows the later writes, too.
local function renew_lease(member, ttl_ms)
  if lock_has_nested_runs() then
    set_lease_of_nested_run(member, ttl_ms)
  elseif lock_kind == 'x0' then
    call('PEXPIRE', lock_key, ttl_ms)
  else
    local expires_at = format_integer(now + ttl_ms)
    call('PEXPIREAT', lock_key, expires_at)
    call('ZADD', lock_key, expires_at, member)
    expire_with_last_lease_or_delete()
  end
end

-- Releases the lock for one holder.  member is the holder's member in the lock's sorted set, or for
-- an exclusive lock its token.
local function remove_holder(member)
  if lock_has_nested_runs() then
    call('ZREM', nested_key, member)
    update_lock_from_nested_runs()
  elseif lock_kind == 'x0' then
    call('DEL', lock_key, nested_key)
    lock_kind = false
  else
    -- A released slot stays in the set, without a token.  ZADD comes before ZREM: Redis deletes a
    -- set without members, and its expiry with it.
    local slot = get_slot(member)
    if slot >= 0 then call('ZADD', lock_key, 0, make_member(lock_kind, '', slot)) end
    call('ZREM', lock_key, member)
    expire_with_last_lease_or_delete()
  end
end
