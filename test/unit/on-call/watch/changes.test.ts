import { describe, expect, test } from 'vitest';
import { changeSentence } from '../../../../src/on-call/watch/change-words.ts';
import { comparePolls, type Change } from '../../../../src/on-call/watch/changes.ts';
import {
  lockKey,
  nothingSeen,
  type Observation,
} from '../../../../src/on-call/watch/observation.ts';
import { lockOf, inspect, type LockFacts } from '../../../helpers/looks.ts';

/** Returns the changes from every poll after the first. */
function changesOver(first: Observation, ...looks: readonly Observation[]): readonly Change[] {
  let { memory } = comparePolls(nothingSeen, first);
  return looks.flatMap((look) => {
    const step = comparePolls(memory, look);
    memory = step.memory;
    return step.changes;
  });
}

/** Returns the change messages for successive states of one lock, polled once per second. */
function saidOf(...sights: readonly (LockFacts | 'gone')[]): readonly string[] {
  const [first, ...more] = sights.map((facts, at) =>
    inspect(at * 1000, facts === 'gone' ? [] : [lockOf(facts)]),
  );
  if (first === undefined) return [];
  return changesOver(first, ...more).map(changeSentence);
}

/** Returns the state of a 30 s lease after `seconds` without a renewal. */
const later = (seconds: number): LockFacts => ({ ttlMs: 30_123 - seconds * 1000 });

describe('the first poll', () => {
  test('reports every lock as seen, not as changed', () => {
    const look = inspect(0, [
      lockOf({ owners: ['A'], fence: 7n }),
      lockOf({ name: 'b', owners: [] }),
    ]);
    const { changes } = comparePolls(nothingSeen, look);
    expect(changes.map((one) => one.kind)).toEqual(['seen', 'seen']);
    expect(changes.map(changeSentence)).toEqual(['held by A, fence 7', 'free']);
  });

  test('warns about a missing TTL and a lease that is about to expire', () => {
    const look = inspect(0, [
      lockOf({ ttlMs: 'never', state: 'no-ttl' }),
      lockOf({ name: 'b', ttlMs: 9_500, grantedMs: 30_000 }),
    ]);
    const { changes } = comparePolls(nothingSeen, look);
    expect(changes.map(changeSentence)).toEqual([
      'no-ttl, held by A',
      'no TTL, held by A: the lock never expires',
      'held by A',
      'lease about to expire: 9.5s left of 30s',
    ]);
  });
});

describe('holders', () => {
  test('reports nothing for an unchanged lock', () => {
    expect(saidOf({ fence: 7n }, { ...later(1), fence: 7n }, { ...later(2), fence: 7n })).toEqual(
      [],
    );
  });

  test('reports the acquisition of a free or absent lock', () => {
    expect(saidOf({ owners: [] }, { owners: ['A'], fence: 8n })).toEqual(['taken by A, fence 8']);
    expect(saidOf('gone', { owners: ['A'] })).toEqual(['taken by A']);
  });

  test('reports an early handover with both owners and fences', () => {
    expect(saidOf({ fence: 7n }, { owners: ['B'], fence: 8n })).toEqual([
      'handed over from A to B, fence 7 → 8; released or deleted before its lease ended',
    ]);
  });

  test('reports a possible expiry if the TTL has elapsed', () => {
    expect(saidOf({ ttlMs: 900 }, { owners: ['B'] })).toEqual([
      'handed over from A to B; released, or its lease ended',
    ]);
    expect(saidOf({ ttlMs: 900 }, 'gone')).toEqual([
      'no longer held by A; released, or its lease ended',
    ]);
  });

  test('reports no cause for the end of a session lock', () => {
    expect(saidOf({ ttlMs: 'session' }, { owners: [] })).toEqual(['no longer held by A']);
  });

  test('reports a reacquisition when the same owner has a higher fence', () => {
    expect(saidOf({ fence: 7n }, { fence: 9n })).toContain('taken again by A, fence 7 → 9');
  });

  test('reports each holder of a shared lock separately', () => {
    const shared = { mode: 'shared', ttlMs: 'session' } as const;
    expect(saidOf({ ...shared, owners: ['A', 'B'] }, { ...shared, owners: ['B', 'C'] })).toEqual([
      'no longer held by A',
      'taken by C',
    ]);
  });

  test("does not report the first holder's token for other holders", () => {
    const pool = { mode: 'semaphore', ttlMs: 'session', fence: 7n } as const;
    const heldBy = (...owners: string[]) => ({ ...pool, owners });
    expect(saidOf('gone', heldBy('A', 'B'), heldBy('A', 'C'), 'gone')).toEqual([
      'taken by A, fence 7',
      'taken by B',
      'no longer held by B',
      'taken by C',
      'no longer held by A, fence 7',
      'no longer held by C',
    ]);
  });

  test('reports no change for unknown holders', () => {
    expect(saidOf({}, { ...later(1), owners: undefined }, later(2))).toEqual([]);
  });

  test('does not report a lock missing from an incomplete poll as freed', () => {
    const missed = inspect(1000, [], { complete: false });
    expect(changesOver(inspect(0, [lockOf({})]), missed)).toEqual([]);
    const back = inspect(2000, [lockOf(later(2))]);
    expect(changesOver(inspect(0, [lockOf({})]), missed, back)).toEqual([]);
  });

  test('tracks the same name under two conventions as two locks', () => {
    const plain = lockOf({ ttlMs: 'session' });
    const recognition = { ...plain.recognition, convention: 'other' };
    const other = { ...lockOf({ owners: ['B'], ttlMs: 'session' }), recognition };
    expect(changesOver(inspect(0, [plain, other]), inspect(1000, [other, plain]))).toEqual([]);
  });
});

describe('renewals', () => {
  test('reports a later deadline as a renewal, with the lowest preceding TTL', () => {
    expect(saidOf({}, later(9), later(10), {})).toEqual(['renewed to 30s from 20s']);
  });

  test('reports the interval from the second renewal on', () => {
    const looks = [0, 5, 10, 15, 20].map((s) =>
      inspect(s * 1000, [lockOf({ ttlMs: 30_123 - (s % 10) * 1000 })]),
    );
    expect(changesOver(looks[0] ?? inspect(0, []), ...looks.slice(1)).map(changeSentence)).toEqual([
      'renewed to 30s from 25s',
      'renewed to 30s from 25s, 10s after the previous renewal',
    ]);
  });

  test('does not mistake whole-second TTL rounding for a renewal', () => {
    const etcd = (ttlMs: number) => ({ ttlMs, epoch: 'raft term 2' });
    expect(saidOf(etcd(10_000), etcd(10_000), etcd(8_000))).toEqual([]);
  });

  test('reports a missed renewal once, after 1.5 times the usual interval', () => {
    const at = (s: number, ttlMs: number): Observation => inspect(s * 1000, [lockOf({ ttlMs })]);
    const renewed = [at(0, 30_123), at(10, 30_123), at(20, 30_123), at(30, 30_123)];
    const silent = [14, 15, 16, 17].map((s) => at(30 + s, 30_123 - s * 1000));
    const said = changesOver(at(-10, 30_123), ...renewed, ...silent).map(changeSentence);
    expect(said.slice(4)).toEqual(['renewal missed: none for 16s, expected every 10s; 14s left']);
  });

  test('warns once when two thirds of a lease pass without a renewal', () => {
    const at = (s: number): Observation => inspect(s * 1000, [lockOf(later(s))]);
    expect(changesOver(at(0), at(1), at(21), at(22), at(23)).map(changeSentence)).toEqual([
      'lease about to expire: 9.1s left of 30s',
    ]);
  });

  test('measures a lease by its new length after it was shortened', () => {
    const at = (s: number, ttlMs: number): Observation => inspect(s * 1000, [lockOf({ ttlMs })]);
    const renewed = [10, 20, 30, 40, 50].map((s) => at(s, 30_123));
    const kinds = changesOver(at(0, 60_123), ...renewed).map(({ kind }) => kind);
    expect(new Set(kinds)).toEqual(new Set(['renewed']));
  });
});

describe('fences', () => {
  test('reports a decrease once and uses the lower token as the new baseline', () => {
    expect(
      saidOf({ fence: 42n }, { owners: ['B'], fence: 5n }, { owners: ['B'], fence: 5n }),
    ).toContain(
      'fencing token decreased from 42 of A to 5 of B: a resource may accept writes from a stale holder',
    );
    expect(
      saidOf({ fence: 42n }, { owners: ['B'], fence: 5n }, { owners: ['C'], fence: 6n }).filter(
        (sentence) => sentence.startsWith('fencing token'),
      ),
    ).toHaveLength(1);
  });

  test('reports a decrease across a period when the lock was absent', () => {
    expect(saidOf({ fence: 42n }, 'gone', { owners: ['B'], fence: 41n })).toContain(
      'fencing token decreased from 42 of A to 41 of B: a resource may accept writes from a stale holder',
    );
  });

  test('reports a token reused by another owner', () => {
    expect(
      saidOf({ fence: 42n }, { owners: [], fence: 42n }, { owners: ['B'], fence: 42n }),
    ).toContain(
      'fencing token 42 of A was reused by B: a resource cannot distinguish the two holders',
    );
  });

  test('reports a small counter gap as missed holders, and a large one also as a jump', () => {
    expect(saidOf({ fence: 42n }, { owners: ['B'], fence: 900n })).toEqual([
      'the counter issued 857 tokens whose holder was not seen',
      expect.stringContaining('handed over'),
    ]);
    expect(saidOf({ fence: 42n }, { owners: ['B'], fence: 1_000_000n })).toContain(
      'fencing token jumped from 42 to 1000000 of B: too large an increase for the elapsed time',
    );
  });

  test('allows any increase of a revision, which other records also advance', () => {
    const source = 'create-revision';
    expect(
      saidOf({ fence: 42n, source }, { owners: ['B'], fence: 1_000_000n, source }),
    ).toHaveLength(1);
  });
});

describe('queues and states', () => {
  test('reports the waiters that joined or left', () => {
    expect(saidOf({ waiters: ['B'] }, { ...later(1), waiters: ['B', 'C'] })).toEqual([
      '1 → 2 waiting, joined: C',
    ]);
    expect(saidOf({ waiters: ['B', 'C'] }, { ...later(1), waiters: ['B'] })).toEqual([
      '2 → 1 waiting, left: C',
    ]);
  });

  test('does not report a waiter that acquired the lock as having left', () => {
    expect(
      saidOf({ ttlMs: 'session', waiters: ['B'] }, { ttlMs: 'session', owners: ['B'] }),
    ).toEqual(['handed over from A to B', '1 → 0 waiting']);
  });

  test('reports a removed TTL and other state changes', () => {
    expect(saidOf({}, { ttlMs: 'never', state: 'no-ttl' })).toEqual([
      'no TTL, held by A: the lock never expires',
    ]);
    expect(saidOf({}, { ...later(1), state: 'split' })).toEqual([
      'state changed from held to split',
    ]);
  });
});

describe('a gap', () => {
  test('is reported first and noted on the changes that occurred during it', () => {
    const after = inspect(9000, [lockOf({ owners: ['B'], ttlMs: 'session' })], {
      gap: { sinceMs: 1000, reason: 'connection refused' },
    });
    expect(
      changesOver(inspect(0, [lockOf({ ttlMs: 'session' })]), after).map(changeSentence),
    ).toEqual([
      'not watched for 8s: connection refused',
      'handed over from A to B (during a gap in observation)',
    ]);
  });

  test('does not cause a missed-renewal report', () => {
    const at = (s: number, ttlMs: number, gap = false): Observation =>
      inspect(s * 1000, [lockOf({ ttlMs })], gap ? { gap: { sinceMs: 0, reason: 'x' } } : {});
    const said = changesOver(
      at(0, 30_123),
      ...[10, 20, 30].map((s) => at(s, 30_123)),
      at(47, 30_123 - 17_000, true),
    );
    expect(said.map((one) => one.kind)).not.toContain('renewal-missed');
  });
});

test('remembers the tokens of at most 10,000 removed locks', () => {
  const many = Array.from({ length: 10_050 }, (_, at) => lockOf({ name: `l${at}`, fence: 1n }));
  const first = comparePolls(nothingSeen, inspect(0, many));
  const { memory } = comparePolls(first.memory, inspect(1000, []));
  expect(memory.tracks.size).toBe(0);
  expect(memory.gone.size).toBe(10_000);
});

describe('a partial poll', () => {
  const some = { complete: false } as const;
  const [a, b] = [lockOf({ name: 'a' }), lockOf({ name: 'b' })];

  test('frees only the locks that it queried and did not find', () => {
    const changes = changesOver(
      inspect(0, [a, b]),
      inspect(1000, [], some),
      inspect(2000, [], { ...some, gone: [lockKey(b)] }),
    );
    expect(changes).toMatchObject([{ kind: 'freed', lock: 'b' }]);
  });

  test('keeps the previous lease if it did not query it', () => {
    const unread = { ...a, lease: { kind: 'unknown', reason: 'not queried' } } as const;
    const changes = changesOver(
      inspect(0, [a]),
      inspect(1000, [unread], some),
      inspect(5000, [a], some),
    );
    expect(changes).toMatchObject([{ kind: 'renewed', lowestTtlMs: 30_123 }]);
  });
});
