-- min_hold.lua: keeps a lock or a slot taken after its release, for the rest of --min-hold.
-- include: lock_state.lua shared_and_slots.lua nested_run.lua

-- Replaces the holder with a placeholder whose lease lasts left_ms.  The placeholder still shows who
-- held the lock, but nobody can renew it, and only --break can release it.  member is the holder's
-- entry in the lock's sorted set; an exclusive lock does not need it.
local function replace_holder_by_placeholder(member, token, left_ms)
  -- The placeholder is the token with the word 'cooling' in place of its unique ID.
  local placeholder = 'rlock:1:cooling' .. token:sub(41)
  local expires_at = format_integer(now + left_ms)
  if lock_has_nested_runs() then
    call('ZREM', nested_key, token)
    call('ZADD', nested_key, expires_at, placeholder)
    update_lock_from_nested_runs()
  elseif lock_kind == 'x0' then
    lock_value = placeholder
    call('SET', lock_key, placeholder, 'PX', format_integer(left_ms))
  else
    remove_shared_or_slot_holder(member, placeholder, expires_at)
  end
end
