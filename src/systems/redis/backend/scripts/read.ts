/**
 * Read-only scripts: one page of the keyspace, or named keys, each key with its type, time to live
 * and content in one atomic read. Large collections are only sampled; see ../large-records.ts.
 */
import { definePlainData } from './plain-data.ts';

/** Size limits for reading strings, hashes and collection members. */
export const contentLimits = { stringBytes: 4096, hashFields: 64, hashBytes: 65_536, members: 100 };

/** A key with a longer name is not listed. The scripts return only enough of it to show that. */
export const maxNameChars = 65_536;

/** Sample of a large hash: this many fields, and the field that marks a read/write lock. */
export const hashSample = { fields: 16, marker: 'mode' };

/** A page ends early once it holds this many records, which bounds the reply. */
const maxPageRecords = 1500;
const maxScanCount = 500;

/**
 * Defines `add(key, members)`. Most keys are strings, so they are packed into two buffers: a reply
 * element costs the client several times more than a slice. So are absent keys, with a PTTL of -2.
 * - `heads`: 16 bytes per key, big-endian: key length, PTTL as a double, value length
 * - `bodies`: key, value, key, value …
 *
 * Other keys append key, type code, PTTL and content to `out`. The content is:
 * - hash: the flat fields, preceded by the field count if they are a sample
 * - zset (with scores) or set: {count, member…}, with only one member unless `members` is set
 * - list, if `members` is set: {count, member…}
 * - string, on a server without `struct`: the value
 * - otherwise: the size that exceeded a limit, or 0
 *
 * Keys that the account cannot read are only counted.
 */
const describe = `
local call, pcall = redis.call, redis.pcall
local codes = {none = 0, string = 1, hash = 2, list = 3, set = 4, zset = 5, stream = 6}
local out, n, hidden = {}, 0, 0
local heads, bodies, strings = {}, {}, 0
-- Some Redis-compatible servers lack it, and reading an undefined name is an error.
local struct = rawget(_G, 'struct')
local function sample(key, fields)
  local bytes = pcall('MEMORY', 'USAGE', key)
  if type(bytes) == 'number' and bytes > fields * ${contentLimits.stringBytes} then return fields end
  local found, list = call('HSCAN', key, '0', 'COUNT', ${hashSample.fields})[2], {fields}
  for i = 1, math.min(#found, ${hashSample.fields * 2}) do list[i + 1] = found[i] end
  local marker = call('HGET', key, '${hashSample.marker}')
  if marker then table.insert(list, '${hashSample.marker}'); table.insert(list, marker) end
  for i = 2, #list do
    if #list[i] > ${contentLimits.stringBytes} then return fields end
  end
  return list
end
local function content(kind, key, members)
  if kind == 'hash' then
    local fields = call('HLEN', key)
    if fields > ${contentLimits.hashFields} then return sample(key, fields) end
    local bytes = pcall('MEMORY', 'USAGE', key, 'SAMPLES', '0')
    if type(bytes) == 'number' and bytes > ${contentLimits.hashBytes} then return sample(key, fields) end
    return call('HGETALL', key)
  elseif kind == 'zset' or kind == 'set' then
    -- At least one member is always read, to determine whether the members are holders.
    local list, most = nil, members and ${contentLimits.members} or 1
    local total = call(kind == 'zset' and 'ZCARD' or 'SCARD', key)
    if kind == 'zset' then list = call('ZRANGE', key, 0, most - 1, 'WITHSCORES')
    else list = call('SRANDMEMBER', key, most) end
    for _, member in ipairs(list) do
      if #member > ${contentLimits.stringBytes} then return total end
    end
    table.insert(list, 1, total)
    return list
  elseif kind == 'list' and members then
    local list = call('LRANGE', key, 0, ${contentLimits.members - 1})
    table.insert(list, 1, call('LLEN', key))
    return list
  end
  return 0
end
local function name(key) return string.sub(key, 1, ${4 * maxNameChars}) end
local function add(key, members)
  local kind = pcall('TYPE', key)
  if kind.err then
    -- The key is migrating. Return its name, so that the caller can read it on the other node.
    if string.find(kind.err, 'non local', 1, true) then
      out[n + 1], out[n + 2], out[n + 3], out[n + 4] = key, 0, -2, 0
      n = n + 4
      return
    end
    if not string.find(kind.err, 'access', 1, true) then error(kind.err) end
    hidden = hidden + 1
    return
  end
  kind = kind.ok
  local pttl, found = kind == 'none' and -2 or call('PTTL', key), nil
  if kind == 'string' or kind == 'none' then
    found = kind == 'none' and '' or call('GETRANGE', key, '0', '${contentLimits.stringBytes}')
    if #found > ${contentLimits.stringBytes} then found = call('STRLEN', key)
    elseif struct then
      strings = strings + 1
      if #key > ${maxNameChars} then key = name(key) end
      heads[strings] = struct.pack('>I4dI4', #key, pttl, #found)
      bodies[strings * 2 - 1], bodies[strings * 2] = key, found
      return
    end
  else found = content(kind, key, members) end
  out[n + 1], out[n + 2], out[n + 3], out[n + 4] = name(key), codes[kind] or 7, pttl, found
  n = n + 4
end
local time = pcall('TIME')
if time.err then time = 0 end
local function keyCount(isWanted)
  local count = isWanted and pcall('DBSIZE')
  return type(count) == 'number' and count
end
`;

/** Each idle time costs a call, so a listing without markers reads only this many in each page after the first. */
const maxIdleTimes = 100;

/** Defines `noteIdle(key)`. Call it before a read, which resets the time on Redis before 7.2. */
const defineIdle = `
local notesAll = ARGV[3] == '2' or ARGV[1] == '0'
local idle, idleLeft = {}, notesAll and math.huge or ${maxIdleTimes}
local function noteIdle(key)
  if idle[key] or idleLeft == 0 then return end
  local seconds = pcall('OBJECT', 'IDLETIME', key)
  if type(seconds) == 'number' then idle[key], idleLeft = seconds, idleLeft - 1
  elseif seconds and not string.find(seconds.err or '', 'access', 1, true) then idleLeft = 0 end
end
`;

/**
 * KEYS: none; SCAN chooses the keys.
 * ARGV: 1 cursor; 2 keys to scan; 3 '1' to discard plain data, or '2' to keep its markers;
 * 4 MATCH; 5… `KeyFilter.luaParts`.
 * Returns {cursor, keys scanned, keys hidden by the ACL, TIME or 0, out, heads, bodies, discarded,
 * {key, idle seconds, …}, DBSIZE on the first page}.
 */
export const pageScript = `${describe}${defineIdle}${definePlainData(contentLimits.stringBytes)}
local globs = {}
for i = 5, #ARGV do
  if string.sub(ARGV[i], 1, 1) == '^' then globs[#globs + 1] = {} end
  table.insert(globs[#globs], ARGV[i])
end
local function accepts(key)
  for i = 1, #globs do
    local parts, last, first = globs[i], 0, nil
    for j = 1, #parts do
      first, last = find(key, parts[j], last + 1)
      if not first then break end
    end
    if first then return true end
  end
  return false
end
local function accepted(keys)
  if #globs == 0 then return keys end
  local kept = {}
  for i = 1, #keys do
    if accepts(keys[i]) then kept[#kept + 1] = keys[i] end
  end
  return kept
end
local cursor, wanted, scanned, discarded = ARGV[1], tonumber(ARGV[2]), 0, 0
local idleTimes = {}
repeat
  local count = math.min(wanted - scanned, ${maxScanCount})
  local page = call('SCAN', cursor, 'COUNT', count, 'MATCH', ARGV[4])
  local keys = accepted(page[2])
  if ARGV[3] ~= '0' then
    local kept = withoutData(keys, ARGV[3] == '2', notesAll)
    keys, discarded = kept, discarded + #keys - #kept
  end
  for _, key in ipairs(keys) do
    noteIdle(key)
    if (idle[key] or 0) > 0 then
      table.insert(idleTimes, name(key))
      table.insert(idleTimes, idle[key])
    end
    add(key, false)
  end
  cursor, scanned = page[1], scanned + count
until cursor == '0' or scanned >= wanted or strings + n / 4 >= ${maxPageRecords}
return {cursor, scanned, hidden, time, out, table.concat(heads), table.concat(bodies), discarded, idleTimes, keyCount(ARGV[1] == '0')}
`;

/**
 * KEYS: the keys to read. ARGV: 1 '1' to return DBSIZE.
 * Returns {'0', 0, keys hidden by the ACL, TIME or 0, out, heads, bodies, 0, {}, DBSIZE}.
 */
export const keysScript = `${describe}
for _, key in ipairs(KEYS) do add(key, true) end
return {'0', 0, hidden, time, out, table.concat(heads), table.concat(bodies), 0, {}, keyCount(ARGV[1] == '1')}
`;
