import { expect, it } from 'vitest';
import type { Exchange } from '../../../src/app-test/traffic/trace.ts';
import { LockDiscovery } from '../../../src/app-test/lock/discovery.ts';
import { emptyStore } from '../../../src/app-test/testbed/servers.ts';
import type { InstanceGrant } from '../../../src/app-test/lock/grant.ts';
import type { RecordKind } from '../../../src/chaos/services/services.ts';
import { partial } from '../../helpers/partial.ts';

/** @param use words: nx, script, plain; expires; released; work; undeclared */
function grant(record: string, use: string): InstanceGrant {
  const has = (word: string) => use.split(' ').includes(word);
  const condition = has('nx') ? undefined : has('script') ? 'hidden' : 'none';
  const records = has('undeclared') ? [] : [record];
  const exchange = partial<Exchange>({
    request: { text: '', effect: 'write', condition, records },
  });
  return {
    ...{ record, owner: 'A', fromMs: 0, acquiredBy: exchange, guardsWork: has('work') },
    entry: { id: '1', waiting: false, expiry: has('expires') ? 'server' : 'never' },
    releasedBy: has('released') ? exchange : undefined,
  };
}

const kinds: Record<string, RecordKind> = { tidy: 'auxiliary', opaque: 'lock' };

function identify(grants: Record<string, string>, pattern?: string) {
  const store = { ...emptyStore, kindOf: (record: string) => kinds[record] };
  const all = Object.entries(grants).map(([record, use]) => grant(record, use));
  const [result, reversed] = [all, all.toReversed()].map((order) => {
    const {
      grants: chosen,
      scope,
      otherNames,
    } = new LockDiscovery(store, pattern ? [pattern] : []).identify(order);
    const names = chosen.map(({ record }) => record).sort();
    return {
      names,
      guessed: scope.guessed,
      undeclared: scope.undeclared,
      others: otherNames.toSorted(),
    };
  });
  expect(reversed).toEqual(result);
  return result;
}

it.each([
  [
    { 'broker-mutex': 'nx expires released', 'lock:bonus': 'nx expires released work' },
    ['lock:bonus'],
  ],
  [{ tidy: 'nx expires released work', busy: 'nx expires' }, ['busy']],
  [
    {
      'scheduler-lock': 'nx expires work',
      worker: 'plain expires work',
      wip: 'plain released work',
    },
    ['scheduler-lock'],
  ],
  [{ 'sent-marker': 'nx expires work', busy: 'nx expires released' }, ['busy']],
  [{ opaque: 'script expires', limit: 'script expires work' }, ['opaque']],
  [{ from: 'nx expires released work', to: 'nx expires released work' }, ['from', 'to']],
  [{ busy: 'nx released work' }, ['busy']],
  [{ 'dir:1': 'script', 'dir:2': 'nx expires released work' }, ['dir:2']],
  [{ 'dir:1': 'plain', 'dir:2': 'nx expires released work' }, ['dir:2']],
])('is sure of the lock among %j', (grants, names) => {
  expect(identify(grants)).toMatchObject({ names, guessed: false });
});

it('follows a key that a script builds', () => {
  const queue = {
    active: 'script released work',
    'job:1:lock': 'script expires released work undeclared',
  };
  expect(identify(queue)).toMatchObject({ names: ['job:1:lock'], undeclared: true });
});

it('marks a guess, unless lock.name confirms it', () => {
  const queue = { active: 'script released work' };
  expect(identify(queue)).toMatchObject({ names: ['active'], guessed: true });
  expect(identify(queue, 'active')).toMatchObject({ names: ['active'], guessed: false });
});

it.each([
  [{ active: 'script released work', stalling: 'script released work' }, ['active', 'stalling']],
  [{ cache: 'plain expires released' }, ['cache']],
  [{ statistics: 'plain expires work', total: 'plain work' }, []],
])('lists the candidates of %j and chooses none', (grants, others) => {
  expect(identify(grants)).toMatchObject({ names: [], others });
});

it.each([
  ['job:42', 'server', true],
  ['job:42', 'never', true],
  ['job:*', 'server', true],
  ['job:*', 'never', false],
] as const)(
  'before the program starts, %s with expiry %s is in use: %s',
  async (pattern, expiry, isUsed) => {
    const store = {
      ...emptyStore,
      find: () => Promise.resolve(['job:42']),
      read: () => Promise.resolve([{ id: 'theirs', waiting: false, expiry }]),
    };
    const result = await new LockDiscovery(store, [pattern])
      .initialScope(true)
      .catch((error: unknown) => error);
    expect(result).toMatchObject(isUsed ? { code: 'lock-in-use' } : { provisional: true });
    // A temporary server has only what an earlier run has left.
    const inLab = await new LockDiscovery(store, [pattern]).initialScope(false);
    expect(inLab).toMatchObject({ provisional: true });
  },
);
