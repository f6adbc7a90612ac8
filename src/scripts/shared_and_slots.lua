-- shared_and_slots.lua: decides who may hold a lock at the same time, and chooses the slots of -j.
-- include: lock_state.lua
--
-- The kind of a lock is 'x0' (exclusive), 's0' (shared) or 'jN' (N slots).  lock_kind is the kind
-- in which the lock is held now.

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

-- All users of a lock with N slots have to use the same N.  Returns true if one of the two kinds
-- has another N, or no slots at all.  other_kind is nil or false if nobody else uses the lock.
local function slot_count_differs(kind, other_kind)
  return other_kind and other_kind ~= kind and (other_kind .. kind):find('j')
end
