-- register.lua: makes a job or its new schedule known, so that the job is overdue if it never starts.
-- include: lock_state.lua wrong_type.lua every.lua
--
-- Arguments: as for every.lua, with a crontab expression.  The job is first due at watch_next.
--
-- Returns:
--   {OK, 1}            The schedule was stored.
--   {OK, 0}            It was known, and its times stay as they are.
--   {WRONG_TYPE, key}
--
-- A known job keeps its watched schedule.  find_watched in job_record.lua decides from when on the new
-- one counts instead.

-- A replica refuses this write, which changes nothing, so only the primary can answer.
call_catching_wrongtype('ZREM', queue_key, '')
read_run_and_job('')
if odd_key then return reply_wrong_type(odd_key) end

local is_new_job = not job.marker
watch(find_watched())

local is_announced = job.registered == own.id and job.registered_at > schedules[1].seen
if own.every > 0 and (own == schedules[1] or is_announced) then
  if own == schedules[1] and job.registered ~= 0 then
    job.registered, job.registered_at = 0, 0
    write_job(run.keep, true)
  end
  return {OK, 0}
end

store_settings()
set_due(run.watch_next, run.watch_after)
own.expected, own.expires, own.limit = run.watch_next, now + run.keep, run.stored_limit
if own.try_next <= now then clear_attempts(own) end

if is_new_job then
  job.marker = now_text .. ' 0 '
else
  job.registered, job.registered_at = own.id, now
  -- Put the new schedule second, after the watched one, so that it is the last to be dropped.
  local watched = schedules[1]
  watch(own)
  watch(watched)
end
write_job(run.keep, true)
return {OK, 1}
