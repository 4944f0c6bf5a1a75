/** Which records detection offers as the lock, and when it chooses one against their names. */
import { expect, it } from 'vitest';
import { rankRecords } from '../../../src/app-test/detect/lock-candidates.ts';
import { LockDiscovery } from '../../../src/app-test/lock/discovery.ts';
import type { InstanceGrant } from '../../../src/app-test/lock/grant.ts';
import { emptyStore } from '../../../src/app-test/testbed/servers.ts';
import { Trace } from '../../../src/app-test/traffic/trace.ts';

function write(channel: string, atMs: number, record: string, condition?: 'none') {
  const request = { text: record, effect: 'write', records: [record], condition } as const;
  const reply = { text: 'ok', status: 'accepted' } as const;
  return { ...new Trace().add('A', channel, request, false), arrivedMs: atMs, sentMs: atMs, reply };
}

function held(record: string, fromMs: number, toMs: number, condition?: 'none'): InstanceGrant {
  return {
    ...{ record, fromMs, toMs, owner: 'A', guardsWork: true },
    entry: { id: '1', waiting: false, expiry: 'never' },
    acquiredBy: write('lock', fromMs, record, condition),
    releasedBy: write('lock', toMs, record),
  };
}

const work = [write('lock', 5, 'leader'), write('db', 30, 'orders'), write('db', 40, 'stock')];
const election = held('election-lock', 0, 10);

it.each([
  ['the only record around the writes', [election, held('busy', 20, 50)], ['busy'], 'busy'],
  [
    'none of two such records',
    [election, held('step', 35, 45), held('busy', 20, 50)],
    ['busy', 'step'],
    'election-lock',
  ],
  ['no plain write', [election, held('busy', 20, 50, 'none')], ['busy'], 'election-lock'],
  [
    'nothing in place of a lock that follows a write',
    [held('election-lock', 32, 34), held('busy', 20, 50)],
    ['busy'],
    'election-lock',
  ],
])('chooses %s', (_, grants, best, chosen) => {
  const discovery = new LockDiscovery(emptyStore);
  const { eligible, candidates } = rankRecords(discovery, grants, work);
  expect(candidates).toEqual([...best, 'election-lock']);
  expect(discovery.namesOf(discovery.identify(eligible).grants)).toEqual([chosen]);
});
