import { describe, expect, test } from 'vitest';
import { HistoryBuilder } from '../../../helpers/history-builder.ts';
import { resultOf } from './verdicts.ts';

const start = () => new HistoryBuilder();

describe('mutual exclusion of the service', () => {
  test('holds when the second grant follows the first release', () => {
    const history = start()
      .granted('A', [0, 5], 1n)
      .release('A', [50, 55])
      .granted('B', [60, 65], 2n);
    expect(resultOf(history, 'mutual-exclusion')).toMatchObject({ verdict: 'held', exercised: 1 });
  });

  test('is violated by a grant during another lease, with both replies as the witness', () => {
    const history = start().granted('A', [0, 5], 1n).granted('B', [60, 65], 2n);
    expect(resultOf(history, 'mutual-exclusion')).toMatchObject({
      verdict: 'violated',
      witness: [1, 3],
      note: 'A (fence 1) and B (fence 2) were granted the lock at the same time, from 65.0 ms to 1000.0 ms',
    });
  });

  test('includes the renewal that extended the lease in the witness', () => {
    const history = start()
      .granted('A', [0, 5], 1n)
      .op('renew', 'A', [800, 805], 'ok', { complete: { grantedTtlMs: 1000 } })
      .granted('B', [1200, 1205], 2n);
    expect(resultOf(history, 'mutual-exclusion')).toMatchObject({
      verdict: 'violated',
      witness: [1, 3, 5],
    });
  });

  test('is not exercised without contention', () => {
    expect(resultOf(start().granted('A', [0, 5], 1n), 'mutual-exclusion').verdict).toBe(
      'not-exercised',
    );
  });

  test('is inconclusive when an unacknowledged record is observed during another grant', () => {
    const history = start()
      .op('acquire', 'A', [0, 10], 'unknown')
      .granted('B', [20, 25], 2n)
      .observe(30, 'lock-state', { owner: 'A-owner', fence: 1n })
      .observe(40, 'lock-state', { owner: 'A-owner', fence: 1n })
      .observe(50, 'lock-state', { owner: 'A-owner', fence: 1n })
      .release('B', [60, 61])
      .granted('C', [70, 71], 3n);
    expect(resultOf(history, 'mutual-exclusion').verdict).toBe('inconclusive');
  });

  test('a lost acquire reply alone is not a violation', () => {
    const history = start()
      .op('acquire', 'A', [0, 10], 'unknown')
      .granted('B', [1100, 1105], 2n)
      .release('B', [1110, 1111])
      .granted('C', [1120, 1121], 3n);
    expect(resultOf(history, 'mutual-exclusion').verdict).toBe('held');
  });

  test('a lease starts when the acquire is sent and uses the granted TTL', () => {
    const history = start()
      .op('acquire', 'A', [0, 300], 'ok', {
        invoke: { leaseMs: 5000 },
        complete: { grantedTtlMs: 1000 },
      })
      .granted('B', [1001, 1005], 2n);
    expect(resultOf(history, 'mutual-exclusion').verdict).toBe('held');
  });
});

describe('belief', () => {
  const paused = start()
    .granted('A', [0, 5], 1n)
    .granted('B', [1100, 1105], 2n)
    .op('release', 'A', [2000, 2001], 'fail', { complete: { code: 'not-owner' } });

  test('is violated by a paused holder even though service-level exclusion holds', () => {
    expect(resultOf(paused, 'mutual-exclusion:belief').verdict).toBe('violated');
    expect(resultOf(paused, 'mutual-exclusion:service').verdict).toBe('held');
  });
});

describe('fencing tokens', () => {
  test('hold when each grant carries a larger one', () => {
    const history = start().granted('A', [0, 5], 9n).release('A', [6, 7]).granted('B', [8, 9], 10n);
    expect(resultOf(history, 'fence-strictly-grows')).toMatchObject({
      verdict: 'held',
      exercised: 1,
    });
  });

  test('hold when they increase by one beyond 2^53', () => {
    // Both tokens round to the same double.
    const history = start()
      .granted('A', [0, 5], 9007199254740992n)
      .release('A', [6, 7])
      .granted('B', [8, 9], 9007199254740993n);
    expect(resultOf(history, 'fence-strictly-grows')).toMatchObject({
      verdict: 'held',
      exercised: 1,
    });
  });

  test('a decrease by one beyond 2^53 is a violation', () => {
    const history = start()
      .granted('A', [0, 5], 9007199254740993n)
      .release('A', [6, 7])
      .granted('B', [8, 9], 9007199254740992n);
    expect(resultOf(history, 'fence-strictly-grows')).toMatchObject({
      verdict: 'violated',
      witness: [1, 5],
    });
  });

  test('a token issued twice is a violation', () => {
    const history = start().granted('A', [0, 5], 1n).granted('B', [4, 6], 1n);
    expect(resultOf(history, 'fence-strictly-grows').verdict).toBe('violated');
  });

  test('an acquire repeated with the same owner gives the same grant and no violation', () => {
    const history = start()
      .granted('A', [0, 5], 1n)
      .granted('A', [10, 12], 1n)
      .release('A', [20, 21])
      .granted('B', [30, 31], 2n);
    expect(resultOf(history, 'fence-strictly-grows').verdict).toBe('held');
    expect(resultOf(history, 'mutual-exclusion').verdict).toBe('held');
  });

  test("are checked in the service's grant order even if no worker saw the grants", () => {
    const history = start()
      .observe(1, 'grant', { owner: 'x', order: 1n, fence: 5n })
      .observe(2, 'grant', { owner: 'y', order: 2n, fence: 4n });
    expect(resultOf(history, 'fence-strictly-grows')).toMatchObject({
      verdict: 'violated',
      witness: [0, 1],
    });
  });

  test('two replication histories are not compared with each other', () => {
    const history = start()
      .observe(1, 'grant', { owner: 'x', order: 1n, fence: 5n, epoch: 'p' })
      .observe(2, 'grant', { owner: 'y', order: 2n, fence: 4n, epoch: 'q' });
    expect(resultOf(history, 'fence-strictly-grows').verdict).toBe('held');
  });

  test('are not exercised by one token, and inconclusive when some grants have none', () => {
    expect(resultOf(start().granted('A', [0, 5], 1n), 'fence-strictly-grows').verdict).toBe(
      'not-exercised',
    );
    const mixed = start()
      .granted('A', [0, 5], 1n)
      .release('A', [6, 7])
      .op('acquire', 'B', [8, 9], 'ok');
    expect(resultOf(mixed, 'fence-strictly-grows').verdict).toBe('inconclusive');
  });
});

describe('foreign release', () => {
  /** A's lease has expired and B holds the lock. */
  const taken = () =>
    start()
      .granted('A', [0, 5], 1n)
      .granted('B', [1100, 1105], 2n)
      .observe(1110, 'lock-state', { owner: 'B-owner', fence: 2n });

  test("holds when the holder's record was seen before and after", () => {
    const history = taken()
      .release('A', [1200, 1201], 'fail', 'not-owner')
      .observe(1210, 'lock-state', { owner: 'B-owner', fence: 2n });
    expect(resultOf(history, 'no-foreign-release')).toMatchObject({
      verdict: 'held',
      exercised: 1,
    });
  });

  test('is violated when the record is observed absent after an accepted release', () => {
    const history = taken()
      .release('A', [1200, 1201])
      .observe(1210, 'lock-state', { absent: true });
    expect(resultOf(history, 'no-foreign-release')).toMatchObject({
      verdict: 'violated',
      witness: [3, 6, 7],
    });
  });

  test('is violated when the holder is notified of the loss before the removal is observed', () => {
    const history = taken()
      .release('A', [1200, 1201])
      .lost('B', 1205)
      .observe(1210, 'removal', { owner: 'B-owner', fence: 2n, cause: 'removed-early' });
    expect(resultOf(history, 'no-foreign-release').verdict).toBe('violated');
  });

  test('is violated by an early removal that is observed after the lease ends', () => {
    const history = taken()
      .release('A', [1200, 1201])
      .observe(2300, 'removal', { owner: 'B-owner', fence: 2n, cause: 'removed-early' });
    expect(resultOf(history, 'no-foreign-release')).toMatchObject({
      verdict: 'violated',
      witness: [3, 6, 7],
    });
  });

  test.each([
    ['unknown', 'inconclusive'],
    // These end the hold at an unknown time, possibly before the release.
    ['session-ended', 'not-exercised'],
    ['force-released', 'not-exercised'],
  ])(
    'a removal with cause %s observed after the lease ends is not a violation',
    (cause, verdict) => {
      const history = taken()
        .release('A', [1200, 1201])
        .observe(2300, 'removal', { owner: 'B-owner', fence: 2n, cause });
      expect(resultOf(history, 'no-foreign-release').verdict).toBe(verdict);
    },
  );

  test('ignores the early removal of a later grant with the same owner', () => {
    const history = taken()
      .release('A', [1200, 1201])
      .granted('B', [2200, 2205], 3n)
      .observe(2300, 'removal', { owner: 'B-owner', fence: 3n, cause: 'removed-early' });
    expect(resultOf(history, 'no-foreign-release').verdict).toBe('inconclusive');
  });

  test('a successful release reply alone is inconclusive', () => {
    expect(resultOf(taken().release('A', [1200, 1201]), 'no-foreign-release').verdict).toBe(
      'inconclusive',
    );
  });

  test.each([
    ['failover', 'inconclusive'],
    ['remove-record', 'inconclusive'],
    ['partition', 'inconclusive'],
    ['a-fault-of-the-user', 'inconclusive'],
    ['pause', 'violated'],
    ['retry-herd', 'violated'],
  ])('after a loss during %s is %s', (fault, verdict) => {
    const history = taken()
      .release('A', [1200, 1201])
      .fault(fault, 'primary', 1150, 1190)
      .observe(1210, 'lock-state', { absent: true });
    expect(resultOf(history, 'no-foreign-release').verdict).toBe(verdict);
  });

  test('is inconclusive when the record disappears after a release without a reply', () => {
    const history = taken()
      .release('A', [1200, 1201], 'unknown')
      .observe(1210, 'lock-state', { absent: true });
    expect(resultOf(history, 'no-foreign-release').verdict).toBe('inconclusive');
  });

  test('holds after a release without a reply only if the holder later releases successfully', () => {
    const seen = () =>
      taken()
        .release('A', [1200, 1201], 'unknown')
        .observe(1210, 'lock-state', { owner: 'B-owner', fence: 2n });
    expect(resultOf(seen(), 'no-foreign-release').verdict).toBe('inconclusive');
    expect(resultOf(seen().release('B', [1300, 1301]), 'no-foreign-release').verdict).toBe('held');
    const failed = seen().release('B', [1300, 1301], 'fail', 'not-owner');
    expect(resultOf(failed, 'no-foreign-release').verdict).not.toBe('held');
  });

  test('is not exercised when workers release only their own grants', () => {
    const history = start()
      .granted('A', [0, 5], 1n)
      .release('A', [50, 55])
      .granted('B', [60, 65], 2n);
    expect(resultOf(history, 'no-foreign-release').verdict).toBe('not-exercised');
  });
});

describe('foreign renewal', () => {
  const renewed = (outcome: 'ok' | 'fail' | 'unknown') =>
    start()
      .granted('A', [0, 5], 1n)
      .granted('B', [1100, 1105], 2n)
      .op('renew', 'A', [1200, 1201], outcome, {
        complete: outcome === 'fail' ? { code: 'not-owner' } : {},
      });

  test('holds when it was refused, is violated when it was accepted', () => {
    expect(resultOf(renewed('fail'), 'no-foreign-renewal').verdict).toBe('held');
    expect(resultOf(renewed('ok'), 'no-foreign-renewal')).toMatchObject({
      verdict: 'violated',
      witness: [3, 4, 5],
    });
  });

  test('is inconclusive without a reply and not exercised without an attempt', () => {
    expect(resultOf(renewed('unknown'), 'no-foreign-renewal').verdict).toBe('inconclusive');
    expect(resultOf(start().granted('A', [0, 5], 1n), 'no-foreign-renewal').verdict).toBe(
      'not-exercised',
    );
  });

  test('holds without a reply if a renewal of the same grant was refused during that hold', () => {
    const lost = (refusedAtMs: number) =>
      start()
        .granted('A', [0, 5], 1n)
        .op('renew', 'A', [500, 900], 'unknown')
        .granted('B', [1100, 1105], 2n)
        .op('renew', 'A', [refusedAtMs, refusedAtMs + 1], 'fail', {
          complete: { code: 'not-owner' },
        });
    expect(resultOf(lost(1200), 'no-foreign-renewal').verdict).toBe('held');
    expect(resultOf(lost(5000), 'no-foreign-renewal').verdict).toBe('inconclusive');
  });

  test("is violated when another worker's renewal increases the holder's TTL", () => {
    const history = start()
      .granted('A', [0, 5], 1n)
      .granted('B', [1100, 1105], 2n)
      .observe(1150, 'lock-state', { owner: 'B-owner', ttlMs: 950 })
      .op('renew', 'A', [1200, 1201], 'fail', { complete: { code: 'not-owner' } })
      .observe(1250, 'lock-state', { owner: 'B-owner', ttlMs: 1900 });
    expect(resultOf(history, 'no-foreign-renewal')).toMatchObject({
      verdict: 'violated',
      witness: [4, 5, 7],
    });
  });

  test('is violated when a renewal re-creates a missing record', () => {
    const history = start()
      .granted('A', [0, 5], 1n)
      .observe(100, 'lock-state', { owner: 'A-owner' })
      .observe(1100, 'lock-state', { absent: true })
      .op('renew', 'A', [1200, 1201], 'ok')
      .observe(1210, 'lock-state', { owner: 'A-owner' });
    expect(resultOf(history, 'no-foreign-renewal').verdict).toBe('violated');
  });
});

describe('no-false-busy', () => {
  const busy = { complete: { code: 'busy' } };

  test('holds while another worker may hold the lock', () => {
    const history = start().granted('A', [0, 5], 1n).op('acquire', 'B', [10, 11], 'fail', busy);
    expect(resultOf(history, 'no-false-busy').verdict).toBe('held');
  });

  test('is violated when the lock must be free', () => {
    const history = start()
      .granted('A', [0, 5], 1n)
      .release('A', [6, 7])
      .op('acquire', 'B', [10, 11], 'fail', busy);
    expect(resultOf(history, 'no-false-busy').verdict).toBe('violated');
  });

  test('one lost acquire explains one gap only', () => {
    const history = start()
      .op('acquire', 'L', [0, 1], 'unknown')
      .op('acquire', 'B', [10, 11], 'fail', busy)
      .granted('C', [20, 21], 3n)
      .release('C', [22, 23]);
    expect(resultOf(history, 'no-false-busy').verdict).toBe('held');
    history.op('acquire', 'D', [30, 31], 'fail', busy);
    expect(resultOf(history, 'no-false-busy').verdict).toBe('violated');
  });

  test.each(['too-few-replicas', 'place-given-up'])(
    'an acquire rolled back with %s explains only a concurrent busy reply',
    (code) => {
      const history = start()
        .op('acquire', 'A', [0, 9], 'fail', { complete: { code } })
        .op('acquire', 'B', [5, 6], 'fail', busy);
      expect(resultOf(history, 'no-false-busy').verdict).toBe('held');
      history.op('acquire', 'C', [10, 11], 'fail', busy);
      expect(resultOf(history, 'no-false-busy').verdict).toBe('violated');
    },
  );

  test('is inconclusive after the lease must have expired, and not exercised without refusals', () => {
    const late = start().granted('A', [0, 5], 1n).op('acquire', 'B', [1500, 1501], 'fail', busy);
    expect(resultOf(late, 'no-false-busy').verdict).toBe('inconclusive');
    expect(resultOf(start().granted('A', [0, 5], 1n), 'no-false-busy').verdict).toBe(
      'not-exercised',
    );
  });
});
