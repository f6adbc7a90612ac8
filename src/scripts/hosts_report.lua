-- hosts_report.lua: which hosts start a job now, and whether their lines differ.
-- include: hosts.lua job_record.lua
--
-- A host is current if it is running the job, or if its own period had not ended when any host last
-- started the job.  A host that has started the job in several periods may miss one period.  While
-- no host starts the job at all, the current hosts therefore stay current.
--
-- A line (the checksums of a command and its schedule) counts as repeated from the scheduled time
-- after its first start.  Two lines differ if a current host has started each of them after both
-- had been repeated.  So a deploy that straddles a scheduled time is not reported, and neither is a
-- command that has a date in it.
local EARLIER_HOSTS_MAX, HOSTS_BATCH = 5, 64

-- Returns an iterator over the starts, the newest first, as name, line and time.  It reads them in
-- batches, because pods leave many old starts that are not needed.  It skips starts in the future,
-- which exist if the clock was set back.
local function each_start()
  local batch, i, last = {}, 0, -1
  return function()
    while true do
      if i < 1 then
        batch = call_catching_wrongtype('ZRANGE', hosts_key, last - HOSTS_BATCH + 1, last, 'WITHSCORES') or {}
        i, last = #batch, last - HOSTS_BATCH
        if i == 0 then return end
      end
      local line, name = batch[i - 1]:match('^h (%S+) (%S+)$')
      local at = tonumber(batch[i])
      i = i - 2
      if name and at <= now + AHEAD_MS then return name, line, at end
    end
  end
end

-- Returns the set of the hosts whose time to start the job again has not run out at the time `at`.
local function find_recent_hosts(at)
  local is_recent = {}
  for _, member in ipairs(call('ZRANGEBYSCORE', hosts_key, '(' .. format_integer(at), '+inf')) do
    local name = member:match('^[fr] (%S+)$')
    if name then is_recent[name] = true end
  end
  return is_recent
end

-- Returns the current hosts and a few earlier ones, the newest first.  `runner` is the name of the
-- host that is running the job, or nil.
local function read_hosts(runner)
  local hosts, is_seen, earlier, unseen = {}, {}, 0
  for name, line, at in each_start() do
    unseen = unseen or find_recent_hosts(at)
    if not is_seen[name] then
      local is_recent = unseen[name] or not hosts[1]
      local is_current = is_recent or name == runner
      if not is_current then earlier = earlier + 1 end
      if is_current or earlier <= EARLIER_HOSTS_MAX then
        hosts[#hosts + 1] = {name = name, line = line, at = at, is_recent = is_recent, is_current = is_current}
      end
      is_seen[name], unseen[name] = true, nil
    end
    if earlier >= EARLIER_HOSTS_MAX and not next(unseen) and (not runner or is_seen[runner]) then break end
  end
  return hosts
end

local function lines_differ(hosts)
  local repeated_at, first_repeated_at = {}, math.huge
  for _, host in ipairs(hosts) do
    if host.is_recent and not repeated_at[host.line] then
      repeated_at[host.line] = get_host_time('s ' .. host.line) or 0
      if host.at >= repeated_at[host.line] then
        if host.at >= first_repeated_at then return true end
        first_repeated_at = math.min(first_repeated_at, repeated_at[host.line])
      end
    end
  end
  return false
end
