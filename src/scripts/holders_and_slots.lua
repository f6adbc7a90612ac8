-- holders_and_slots.lua: functions that choose a free slot, and add or remove a holder.  The build
-- puts this text after lock_state.lua.
--
-- A lock of the kind 'x0' (exclusive) is a string, its holder's token.  's0' (shared) and 'jN'
-- (N slots) are sorted sets with a member for each holder, whose score is the end of its lease.

-- Is the lock free for somebody who wants this kind?  If not, returns nil.  Otherwise returns a
-- free slot, or -1 for a kind without slots.  If the slot was used before, also returns its old
-- member of the sorted set, which add_holder has to remove.
local function get_slot_if_free(kind)
  if not lock_kind then
    if kind:sub(1, 1) == 'j' then return 0 end
    return -1
  end
  if kind ~= lock_kind or kind == 'x0' then return nil end
  if kind == 's0' then return -1 end
  local old_member = call('ZRANGEBYSCORE', lock_key, '-inf', now_text, 'LIMIT', 0, 1)[1]
  if old_member then return get_slot(old_member), old_member end
  local slots = call('ZCARD', lock_key)
  if slots < tonumber(kind:sub(2)) then return slots end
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

-- Releases the lock that this token holds.  member is its member in the lock's sorted set;
-- an exclusive lock does not need it.
-- If min_hold_left_ms is greater than 0 (--min-hold), the lock or the slot stays taken for that
-- time.  A placeholder then replaces the token.  The placeholder still shows who held the lock,
-- but nobody can renew it, and only --break can release it.
local function remove_holder(member, token, min_hold_left_ms)
  -- The placeholder is the token with the word 'cooling' in place of its unique ID.
  local cooling = 'rlock:1:cooling' .. token:sub(41)
  if lock_has_nested_runs() then
    call('ZREM', nested_key, token)
    if min_hold_left_ms > 0 then
      call('ZADD', nested_key, format_integer(now + min_hold_left_ms), cooling)
    end
    update_lock_from_nested_runs()
  elseif lock_kind == 'x0' and min_hold_left_ms > 0 then
    lock_value = cooling
    call('SET', lock_key, cooling, 'PX', format_integer(min_hold_left_ms))
  elseif lock_kind == 'x0' then
    call('DEL', lock_key, nested_key)
    lock_kind = false
  else
    -- ZADD comes before ZREM: Redis deletes a set without members, and its expiry
    -- with it.
    local slot = get_slot(member)
    if slot >= 0 and min_hold_left_ms > 0 then
      call('ZADD', lock_key, format_integer(now + min_hold_left_ms),
        make_member(lock_kind, cooling, slot))
    elseif slot >= 0 then
      call('ZADD', lock_key, 0, make_member(lock_kind, '', slot))
    end
    call('ZREM', lock_key, member)
    expire_with_last_lease_or_delete()
  end
end
