-- undo_attempt.lua: takes back the attempt and the history's row of a job whose request for the lock
-- got no answer.  Its command has not started, so other hosts must not count it as a failure.  Like
-- revoke.lua, this script fits into one packet, and therefore edits the text of the record instead
-- of parsing it.
--
-- KEYS: 1 the record (job_record.lua), 2 the history (history.lua)
-- ARGV: 1 the caller's token
local call, token, UNDONE = redis.call, ARGV[1], SCRIPT_OPEN_UNDONE

local function undo(line)
  if not line:find('\ttoken=' .. token .. '\t', 1, true) or not line:find('\topen=1') then return end
  line = line:gsub('\ttries=(%d+)', function(tries) return '\ttries=' .. tries - 1 end)
  return (line:gsub('\topen=1', '\topen=' .. UNDONE))
end

local old = call('GET', KEYS[1]) or ''
local new = old:gsub('[^\n]+', undo)

-- A server whose memory is full allows this first write.  If the run's row is removed, its smaller
-- --history must not shrink the history either.
if redis.pcall('ZREM', KEYS[2], token) == 1 then
  new = ('\t' .. new):gsub('\tshrink_to=%d+', '\tshrink_to=0'):sub(2)
end
if new ~= old then call('SET', KEYS[1], new, 'PX', call('PTTL', KEYS[1])) end
