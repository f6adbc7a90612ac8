-- fencing_token.lua: makes the numbers of --fence, which grow with each holder of a lock.
-- include: lock_state.lua
local FENCE_TTL_MS = 2592000000 -- the server remembers the last fencing token for 30 days

-- Returns a new fencing token as text, and stores it.  It is at least the current time in
-- microseconds.  So it grows even if the server has lost the last fencing token.
local function make_fencing_token()
  local last_fence = tonumber(call('GET', fence_key) or 0) or 0
  local fence = format_integer(math.max(last_fence + 1, get_now_us()))
  call('SET', fence_key, fence, 'PX', FENCE_TTL_MS)
  return fence
end
