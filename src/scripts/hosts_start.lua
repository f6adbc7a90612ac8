-- hosts_start.lua: records that a host has started a job.  It reads no other host, so that a start costs
-- the same in a fleet of any size.
-- include: hosts.lua every.lua
local HOSTS_MEMBERS_MAX = 1024

local function set_host_time(member, at)
  call('ZADD', hosts_key, format_integer(at), member)
end

-- A line that nobody has started for two periods is new again, as after a rollback.  But a host that
-- was down, and has had no other line since, brings back a line that has long been repeated.
local function note_line(line, is_kept)
  local at, until_at = run.server_asked, run.server_asked + 2.5 * run.every
  local next_at = run.next
  if is_expression(own) then next_at, until_at = next_at - EARLY_MS, get_expiry_of_schedule() end

  if not is_kept and (get_host_time('u ' .. line) or 0) < at then set_host_time('s ' .. line, next_at) end
  set_host_time('u ' .. line, until_at)
  return until_at - at
end

local function drop_old_hosts()
  local keep_ms = get_hosts_keep_ms(run.every)
  call('ZREMRANGEBYSCORE', hosts_key, 0, format_integer(now - keep_ms))
  for _, oldest in ipairs(call('ZRANGE', hosts_key, 0, -HOSTS_MEMBERS_MAX - 1)) do
    call('ZREM', hosts_key, oldest)
  end
  call('PEXPIRE', hosts_key, format_integer(keep_ms))
end

local function note_host()
  local name, at = get_host(run.token), run.server_asked
  local line = string.format('%04x:%04x', number_arg('line'), math.abs(own.id) % 65521)
  local start = 'h ' .. line .. ' ' .. name
  local last_at, repeated_at = get_host_time(start), get_host_time('r ' .. name)
  local two_periods_ms = note_line(line, last_at and last_at == repeated_at)

  -- A pod that is restarted within its period has not repeated its line.
  if last_at and (repeated_at or last_at < at - two_periods_ms / 4) then set_host_time('r ' .. name, at) end
  set_host_time(start, at)
  drop_old_hosts()
end

-- Has another host than this one started the job in the period before its last failure, or since?  This
-- host has three members for each of its lines, so a few dozen are enough to tell.
local function knows_other_host(name)
  local failed_at = math.min(get_start(job.failed_token or '') or now, job.failed_at)
  for _, member in ipairs(read_range(hosts_key, format_integer(failed_at - 1.5 * run.every), '+inf', 32)) do
    local other = tostring(member):match('^h %S+ (%S+)$')
    if other and other ~= name then return true end
  end
  return false
end
