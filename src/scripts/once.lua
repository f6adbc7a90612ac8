-- once.lua: remembers the success of a run with --once, so that later runs are skipped.
-- include: lock_state.lua
--
-- done_key holds the marker, a string of three fields with spaces between them: when the command
-- ended by this server's clock, how long it took (both in ms), and the token of its run.  The key
-- expires after the time of --once.

-- Is a run to be skipped because its command has already succeeded?  `once` is '1' if the run uses
-- --once.
local function is_skipped_by_once(once)
  return once == '1' and call('EXISTS', done_key) == 1
end

-- Records the success of the run with this token, whose command took run_ms, for keep_ms.
-- If the user changes the time of --once, the existing marker keeps its expiry, so the new time
-- applies only from the next success.
local function record_once_marker(token, run_ms, keep_ms)
  call('SET', done_key, format_integer(now) .. ' ' .. run_ms .. ' ' .. token,
    'PX', format_integer(keep_ms))
end
