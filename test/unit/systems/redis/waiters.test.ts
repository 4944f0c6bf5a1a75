import { expect, test } from 'vitest';
import { known } from '../../../../src/base/domain/known.ts';
import { parseText } from '../../../../src/base/domain/text.ts';
import type { ClientRow } from '../../../../src/systems/redis/backend/clients.ts';
import { minIdleMs } from '../../../../src/systems/redis/backend/idle-time.ts';
import { toRecord } from '../../../../src/systems/redis/backend/page.ts';
import { matchBlocked } from '../../../../src/systems/redis/backend/waiters/blocked.ts';
import { channelsByKey } from '../../../../src/systems/redis/backend/waiters/channels.ts';

const keys = ['lock:import', 'lock:order:1', 'lock:order', 'lock:1', 'sync_ledger'].map(parseText);

test.each([
  ['lock:import', 'lock:import'],
  ['lock-channel:import', 'lock:import'],
  ['myapp:import:released', 'lock:import'],
  ['__keyspace@0__:lock:order:1', 'lock:order:1'],
  ['redisson_lock__channel:{lock:order}', 'lock:order'],
  ['lock:import:wake:6e1c2d34-0a1b-4c5d-8e9f-a0b1c2d3e4f5', 'lock:import'],
  ['sync_ledger', 'sync_ledger'],
  ['chat:import', undefined],
  ['lock:order:2:channel', undefined],
  ['notifications:user:1', undefined],
])('the channel %s belongs to %s', (channel, key) => {
  expect([...channelsByKey(keys, [parseText(channel)]).keys()]).toEqual(key ? [key] : []);
});

const list = (key: string, ttlMs?: number) => ({ key: parseText(key), ttlMs });

test.each([
  ['one list fits', [list('signal:a'), list('signal:long-name')], 'blpop signal:a 0', [false]],
  ['equal lengths', [list('signal:a'), list('signal:b')], 'blpop signal:a 0', [true, true]],
  [
    'a lease as timeout',
    [list('signal:a', 50_000), list('signal:b')],
    'blpop signal:a 60',
    [false],
  ],
  ['a queue worker', [list('signal:a')], 'brpop queue:a-long-name 2', []],
])('a blocked client is matched by length: %s', (_, lists, sent, ambiguous) => {
  const words = sent.split(' ');
  const client = { command: words[0], commandBytes: words.join('').length } as ClientRow;
  const found = [...matchBlocked(lists, [client]).values()];
  expect(found.map(({ isAmbiguous }) => isAmbiguous)).toEqual(ambiguous);
});

const dayMs = 86_400_000;

test.each([
  ['longer than the uptime', -1, dayMs, undefined],
  ['out of proportion to the lease', 600_000, 200 * dayMs, undefined],
  ['possible', -1, 200 * dayMs, 143 * dayMs - 1000],
])('an idle time of 143 days that is %s', (_, pttlMs, uptimeMs, boundMs) => {
  const record = toRecord(parseText('job:lock'), 'string', pttlMs, Buffer.from('a-1'), known(0));
  expect(minIdleMs({ ...record, idleMs: 143 * dayMs }, uptimeMs)).toBe(boundMs);
});
