/**
 * Removes a lock's leftover entries. It removes none unless all of them still match the plan and
 * have expired by the server's clock.
 *
 * KEYS: 1 lock; then those that ARGV names by their numbers.
 * ARGV: number of the counter to increment for each entry, or '' for none
 *   channel, message; number of the list whose head is notified on 'channel:head', or ''
 *   then five for each entry: number of the sorted set of times; number of its list, or '';
 *   'head' (the next of that list), 'absent' (not in that list) or ''; member; time in epoch ms
 *
 * Waiters are not notified while the lock is held, but a counter's new value is always published.
 * Returns {'changed', member, what}, {'refused', reason, entries removed before},
 * or {'cleaned', entries removed, clients notified, remark}.
 */
export const cleanScript = `
local counter, channel, message, line = ARGV[1], ARGV[2], ARGV[3], ARGV[4]
local function refused(reply) return type(reply) == 'table' and reply.err end
local time = redis.pcall('TIME')
if time.err then return {'refused', time.err, 0} end
local now = tonumber(time[1]) * 1000 + tonumber(time[2]) / 1000

local entries, heads = {}, {}
for i = 5, #ARGV, 5 do
  entries[#entries + 1] = {
    times = KEYS[tonumber(ARGV[i])], list = KEYS[tonumber(ARGV[i + 1]) or 0],
    place = ARGV[i + 2], member = ARGV[i + 3], due = tonumber(ARGV[i + 4]),
  }
end
if #entries == 0 and redis.pcall('EXISTS', KEYS[1]) == 1 then return {'changed', KEYS[1], 'is held again'} end
if counter ~= '' and not string.match(tostring(redis.pcall('GET', KEYS[tonumber(counter)]) or 0), '^-?%d+$') then
  return {'refused', 'ERR the permit counter cannot be read as an integer', 0}
end
local queues, queued = {}, {}
for _, entry in ipairs(entries) do
  if entry.list and not queues[entry.list] then
    local all = redis.pcall('LRANGE', entry.list, 0, -1)
    if refused(all) then return {'refused', all.err, 0} end
    queues[entry.list], queued[entry.list] = all, {}
    for _, member in ipairs(all) do queued[entry.list][member] = true end
  end
  local score = redis.pcall('ZSCORE', entry.times, entry.member)
  if refused(score) then return {'refused', score.err, 0} end
  if not score then return {'changed', entry.member, 'was already removed'} end
  if tonumber(score) ~= entry.due then return {'changed', entry.member, 'has a new expiry time'} end
  if entry.due > now then return {'changed', entry.member, 'has not expired on the server'} end
  if entry.place == 'head' then
    local at = heads[entry.list] or 0
    heads[entry.list] = at + 1
    local head = queues[entry.list][at + 1]
    if head ~= entry.member then return {'changed', entry.member, 'is no longer at the head of the queue'} end
  elseif entry.place == 'absent' and queued[entry.list][entry.member] then
    return {'changed', entry.member, 'is in the queue again'}
  end
end

local function may(...)
  -- Requires Redis 7. Older servers report a denial only when the command runs.
  return not redis.acl_check_cmd or redis.acl_check_cmd(...)
end
for _, entry in ipairs(entries) do
  local zrem = may('ZREM', entry.times, entry.member)
  local lpop = entry.place ~= 'head' or may('LPOP', entry.list)
  if not (zrem and lpop) then return {'refused', 'NOPERM this account may not take entries out of the queue', 0} end
end
if counter ~= '' and not may('INCRBY', KEYS[tonumber(counter)], '1') then
  return {'refused', 'NOPERM this account may not give permits back', 0}
end

local removed = 0
for _, entry in ipairs(entries) do
  local gone = redis.pcall('ZREM', entry.times, entry.member)
  if refused(gone) then return {'refused', gone.err, removed} end
  if entry.place == 'head' then
    local popped = redis.pcall('LPOP', entry.list)
    if refused(popped) then return {'refused', popped.err, removed + 1} end
  end
  removed = removed + 1
end
-- A migrating Cluster slot rejects commands on a key that does not exist.
local tell = redis.pcall('EXISTS', KEYS[1]) ~= 1
if counter ~= '' and removed > 0 then
  local value = redis.pcall('INCRBY', KEYS[tonumber(counter)], removed)
  if refused(value) then return {'refused', value.err, removed} end
  message, tell = tostring(value), true
end
if line ~= '' then
  local head = redis.pcall('LINDEX', KEYS[tonumber(line)], 0)
  if head and not refused(head) then channel = channel .. ':' .. head else tell = false end
end
if channel == '' or not tell then return {'cleaned', removed, 0, ''} end
local told = redis.pcall('PUBLISH', channel, message)
if refused(told) then return {'cleaned', removed, -1, told.err} end
-- Libraries subscribe to a sharded channel if the server has them (Redis 7).
local more = redis.pcall('SPUBLISH', channel, message)
return {'cleaned', removed, told + (type(more) == 'number' and more or 0), ''}
`;
