-- server_identity.lua: what shows whether the server may have forgotten a lock.
-- include: lock_state.lua

-- Returns an ID that changes with each restart or failover, and a lower and an upper bound for the
-- ms since the start of the server.  Returns only '' if the server does not tell.
local function identify_server()
  local info = redis.pcall('INFO', 'server')
  if type(info) ~= 'string' then return '' end
  local id, seconds = info:match('run_id:(%x+)') or '', info:match('uptime_in_seconds:(%d+)')
  if not seconds then return id end
  -- The uptime is a difference of whole seconds.
  return id, math.max((seconds - 1) * 1000 + now % 1000, 0), (seconds + 1) * 1000
end
