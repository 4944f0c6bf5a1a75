/**
 * Defines `withoutData`. It drops a string only if no built-in convention claims it,
 * even with low confidence, and its key is neither a default lock name nor an auxiliary key. Keeping
 * a key is always safe. A new string convention must not match the values that are dropped here:
 * test/contract/systems/redis/scan.test.ts compares listings with and without this filter.
 */
import { activityStems, lockStems } from '../../../../locks/conventions/lock-names.ts';
import { jobLockStems } from '../../conventions/job-locks.ts';
import { existsSuffix } from '../../conventions/token-list.ts';

/** The auxiliary keys of built-in conventions contain `lock` or `fence`. */
const stems = [...lockStems, ...activityStems, ...jobLockStems, existsSuffix, 'fence'].map(
  (stem) => `'${stem.toLowerCase()}'`,
);

export const definePlainData = (maxBytes: number): string => String.raw`
local find, byte, lower = string.find, string.byte, string.lower
local printable, tokenRun = '^[_-~ -Z%[%]^]*', string.rep('[%w+/_=-]', 11)
local function consistsOf(value, pattern)
  local _, last = find(value, pattern)
  return last == #value
end
local function isDataValue(value)
  local size = #value
  if size < 10 or size > ${maxBytes} then return true end
  -- The only tokens this short are in base 36.
  if size < 15 then return not find(value, '%d[a-z]') end
  local first = byte(value)
  -- A JSON object, or an array without binary content.
  if first == 123 then return byte(value, -1) == 125 end
  if size > 512 then return false end
  if first == 91 then return byte(value, -1) == 93 and consistsOf(value, printable) end
  -- 32 letters or digits may be hexadecimal.
  if consistsOf(value, '^[a-z ]*') or consistsOf(value, '^%d*') then return size ~= 32 end
  return size <= 64 and not find(value, tokenRun) and consistsOf(value, printable)
end
-- Searching all names at once saves several calls for each key.
local function stemOffsets(keys)
  local names, offsets = lower(table.concat(keys, ' ')), {math.huge}
  for _, stem in ipairs({${stems.join(', ')}}) do
    local at = find(names, stem, 1, true)
    while at do
      offsets[#offsets + 1] = at
      at = find(names, stem, at + 1, true)
    end
  end
  table.sort(offsets)
  return offsets
end
local function withoutData(keys, keepMarkers, notesIdle)
  local kept, offsets, nextOffset, keyEnd = {}, stemOffsets(keys), 1, 0
  for i = 1, #keys do
    local key, named = keys[i], false
    keyEnd = keyEnd + #key + 1
    while offsets[nextOffset] < keyEnd do named, nextOffset = true, nextOffset + 1 end
    if notesIdle then noteIdle(key) end
    -- TYPE comes first because a failed GETRANGE would count in the server's error statistics.
    local value = not named and pcall('TYPE', key).ok == 'string'
      and call('GETRANGE', key, '0', '${maxBytes}')
    local isData = value and isDataValue(value)
      and not (keepMarkers and #value <= 64 and find(value, '^%w') and call('PTTL', key) == -1)
    if not isData then kept[#kept + 1] = key end
  end
  return kept
end
`;
