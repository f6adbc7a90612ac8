-- release_joined_job.lua: like release_joined.lua, for a run with --every or --history.
-- include: end_turn.lua every.lua
-- function release_job: release_job.lua

-- A job inside another job's attempt is not an attempt itself.  If it has another schedule, its
-- success counts for that schedule alone, so that it cannot hide a failure of the outer job.
local function record_inner_success()
  local outer = other_attempt_runs()
  if not outer or outer == own or are_partners(own, outer) then return end

  if own.every == 0 then store_settings() end
  own.expires = math.max(own.expires, get_expiry_of_schedule())
  record_success_of_schedule(format_integer(now) .. ' ' .. (args.ran or 0) .. ' ' .. run.token)
  write_job(run.keep, true)
end

local answer = release_and_end_turn(release_job)
local is_released = answer[1] == OK or answer[1] == RELEASED_MORE_WAITERS
if is_released and args.every and args.succeeded then pcall(record_inner_success) end
return answer
