-- hosts_start.lua: records that a host has started a job.  It reads no other host, so that a start costs
-- the same in a fleet of any size.
-- include: hosts.lua every.lua
local HOSTS_MEMBERS_MAX = 1024

local function set_host_time(member, at)
  call('ZADD', hosts_key, format_integer(at), member)
end

-- Returns the caller's next two scheduled times.  For a duration, both are set early, because some
-- timers fire before the whole duration has passed.
local function get_next_times()
  local at = run.server_asked
  if is_duration(own) then return at + run.every / 2, at + 1.75 * run.every end
  return at + run.watch_next - run.host_started, at + run.watch_after - run.host_started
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
  local start, first, repeated = 'h ' .. line .. ' ' .. name, 'f ' .. name, 'r ' .. name
  local next_at, after_at = get_next_times()
  local host_until, line_until = get_host_time(repeated), get_host_time('u ' .. line) or 0

  -- A line that nobody has started for two periods is new again, as after a rollback.  But a host that
  -- was down, and has had no other line since, brings back a line that has long been repeated.
  if line_until <= at and not (host_until and host_until <= line_until and get_host_time(start)) then
    set_host_time('s ' .. line, next_at)
  end
  set_host_time('u ' .. line, math.max(line_until, after_at))

  if host_until then
    set_host_time(repeated, after_at)
  elseif (get_host_time(first) or next_at) <= at then
    call('ZREM', hosts_key, first)
    set_host_time(repeated, after_at)
  else
    set_host_time(first, next_at)
  end
  set_host_time(start, at)
  drop_old_hosts()
end

-- Has a host other than `name` started the job in the period before the job's last failure, or
-- since?  The host `name` has three members for each of its lines, so reading a few dozen will do.
local function knows_other_host(name)
  local failed_at = math.min(get_start(job.failed_token or '') or now, job.failed_at)
  for _, member in ipairs(read_range(hosts_key, format_integer(failed_at - 1.5 * run.every), '+inf', 32)) do
    local other = tostring(member):match('^h %S+ (%S+)$')
    if other and other ~= name then return true end
  end
  return false
end
