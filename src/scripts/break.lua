-- break.lua: releases the lock, whoever holds it, ends a hold-back, and grants the lock to the next
-- waiters.
-- include: lock_state.lua holders.lua queue.lua
--
-- With the argument `only`, nothing changes unless that token holds the lock.  With
-- `spares_others` in addition, other readers, other slots and a hold-back stay.  An exclusive lock is
-- always released as a whole, because its holders are one job.
--
-- Returns:
--   {OK, refused, token...}  The lock is released.  The tokens identify its holders; there are none
--                            if it was only held back.  refused is 0, or the server's error if it
--                            refuses to notify a waiter.
--   {FREE}                   Nobody holds the lock.
--   {WRONG_TYPE, key}        This key holds data of the wrong type.  Nothing was changed.
--
-- ZREM comes first, though it removes nothing.  A read-only replica refuses this write, so its
-- old data never leads to the answer {FREE}.
local _, is_other_type = call_catching_wrongtype('ZREM', queue_key, '')
if is_other_type then return {WRONG_TYPE, queue_key} end
if lock_kind == NOT_A_LOCK then return {WRONG_TYPE, lock_key} end
local only_member = args.only and find_member_if_holder(args.only, '?')
if args.only and not only_member then return {FREE} end
if args.spares_others and lock_kind ~= 'x0' then
  remove_holder(only_member)
  return {OK, grant_to_waiters_in_batches(true) or 0, args.only}
end

if not args.spares_others and not may_grant() then
  end_hold_back()
elseif not lock_kind then
  return {FREE}
end

local answer = {OK, 0}
if lock_has_nested_runs() then
  local tokens
  tokens, is_other_type =
    call_catching_wrongtype('ZRANGEBYSCORE', nested_key, after_now, '+inf')
  if is_other_type then return {WRONG_TYPE, nested_key} end
  for _, token in ipairs(tokens) do
    answer[#answer + 1] = token
  end
  -- If the server has lost the set of nested runs, take the token from the lock's value,
  -- which is 'TOKEN/nested'.
  answer[3] = answer[3] or lock_value:sub(1, -#NESTED - 1)
elseif lock_kind == 'x0' then
  -- The lock is exclusive, and its value is the holder's token, or another program's string.
  answer[3] = clip(lock_value)
elseif lock_kind then
  for _, member in ipairs(call('ZRANGEBYSCORE', lock_key, after_now, '+inf')) do
    answer[#answer + 1] = member:match('rlock:1:.*$') or member
  end
end
call('DEL', lock_key, nested_key)
lock_kind = false
answer[2] = grant_to_waiters_in_batches(true) or 0
return answer
