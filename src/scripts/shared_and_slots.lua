-- shared_and_slots.lua: the locks that several processes can hold at once, -s and -j.
-- include: lock_state.lua
--
-- The kind of a lock is 'x0' (exclusive), 's0' (shared) or 'jN' (N slots).  lock_kind is the kind
-- in which the lock is held now.  A lock that is shared or has slots is a sorted set with a member
-- for each holder, whose score is the end of its lease.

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

-- All users of a lock with N slots have to use the same N.  Do the two kinds have different numbers
-- of slots, or does only one of them have slots?  other_kind is nil or false if nobody else uses
-- the lock.
local function slot_count_differs(kind, other_kind)
  return other_kind and other_kind ~= kind and (other_kind .. kind):find('j')
end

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

-- Adds a holder, and removes expired ones.  slot and old_member are what get_slot_if_free above has
-- returned.  The first PEXPIREAT also tests a permission: if the Redis user may not set an expiry,
-- the script fails there, before it has added a holder to a key that would never expire.
local function add_shared_or_slot_holder(kind, token, ttl_ms, slot, old_member)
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
-- whose first write needs memory, as ZADD does.  So PEXPIREAT comes first, which needs none; the
-- server then allows the later writes, too.
local function renew_shared_or_slot_holder(member, ttl_ms)
  local expires_at = format_integer(now + ttl_ms)
  call('PEXPIREAT', lock_key, expires_at)
  call('ZADD', lock_key, expires_at, member)
  expire_with_last_lease_or_delete()
end

-- Removes a holder.  If it had a slot, that slot stays in the set with the token `placeholder`, and
-- is taken until the time free_at.  With '' and 0, the slot is free at once.
local function remove_shared_or_slot_holder(member, placeholder, free_at)
  -- ZADD comes before ZREM: Redis deletes a set without members, and its expiry with it.
  local slot = get_slot(member)
  if slot >= 0 then
    call('ZADD', lock_key, free_at, make_member(lock_kind, placeholder, slot))
  end
  call('ZREM', lock_key, member)
  expire_with_last_lease_or_delete()
end
