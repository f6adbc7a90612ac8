-- pauses.lua: the pauses of a job (--pause).
-- include: lock_state.lua
--
-- pause_key is a sorted set with a member for each pause: 'SINCE TIMED TOKEN'.  SINCE is when it
-- began, and TIMED is 1 if it has -t, otherwise 0.  The token says who has paused the job, and ends
-- in the note.  The score is when the pause ends.  Once the pause is recorded as ended, the score
-- is the time of its end with a minus sign.

-- Returns the pauses whose scores are from `lowest` on, the oldest first.
local function read_pauses(lowest)
  local found, pauses = call_catching_wrongtype('ZRANGEBYSCORE', pause_key, lowest, '+inf', 'WITHSCORES') or {}, {}
  for i = 1, #found, 2 do
    local since, timed, token = found[i]:match('^(%d+) ([01]) (rlock:1:%x+:.*)$')
    if since then
      pauses[#pauses + 1] = {
        member = found[i], ends = tonumber(found[i + 1]), since = tonumber(since), is_timed = timed == '1',
        token = token
      }
    end
  end
  table.sort(pauses, function(a, b) return a.since < b.since end)
  return pauses
end
