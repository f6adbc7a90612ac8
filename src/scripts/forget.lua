-- forget.lua: deletes what the server remembers about a job.
-- include: request.lua
--
-- Returns the number of deleted keys.
return redis.call('DEL', job_key, runs_key, done_key, period_key, schedules_key)
