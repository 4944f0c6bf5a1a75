import { requestKind } from '../../../src/app-test/unit/request.ts';
import { taskKind } from '../../../src/app-test/unit/task.ts';
import { termKind } from '../../../src/app-test/unit/term.ts';
import { describe, expect, test } from 'vitest';
import { Inconclusive } from '../../../src/chaos/services/inconclusive.ts';
import { planTrials, strategyOf } from '../../../src/app-test/strategies/registry.ts';
import type { StrategyResult } from '../../../src/app-test/strategies/strategy.ts';
import type { AppFaultName } from '../../../src/chaos/model/app-faults.ts';
import type { TrialReport, TrialSpec } from '../../../src/chaos/model/app-report.ts';
import { trialId } from '../../../src/chaos/model/trial-names.ts';
import { anywhere, lock, play, point, program, request } from './fake-executor.ts';
import { playAndJudge } from './play-and-judge.ts';
import { appFaultNames, testTraitsOf } from '../../../src/chaos/fault-table/table.ts';
import { partial } from '../../helpers/partial.ts';

const update = point('UPDATE');
const at = (fault: AppFaultName, more: Partial<TrialSpec> = {}) => ({
  fault,
  point: update,
  ...more,
});
const ids = (fault: AppFaultName, facts = program()) => planTrials([fault], facts).map(trialId);
const waits = {
  finished: false,
  blockedBy: { kind: 'lock', text: 'the lock' },
  requests: [request('SET', { role: 'lock', busyLock: 'lock' })],
} as const;
const violated = [{ invariant: 'done', kind: 'sql', detail: '' }] as const;

function problemOf(run: () => unknown) {
  try {
    run();
  } catch (error) {
    if (error instanceof Inconclusive) return error.problem.code;
  }
  return undefined;
}

describe.each([...appFaultNames, 'disk-stall'])('%s', (fault) => {
  test('passes a correct program at every point, with actions that are plain data', () => {
    const plans = planTrials([fault], program({ canEnqueue: true, guarded: new Set([update.id]) }));
    expect(plans.length).toBeGreaterThan(0);
    for (const plan of plans.filter(({ variant }) => variant === undefined)) {
      const { outcome, schedule, actions } = play(plan);
      const last = schedule.findLast((step) => !step.startsWith('server'));
      expect([outcome, last]).toEqual(['passed', 'check A after']);
      expect(JSON.parse(JSON.stringify(actions))).toEqual(actions);
    }
  });

  test('is inconclusive if A skips a write that every baseline sent', () => {
    const skipped = { 'wait A point': { A: { finished: true } } };
    expect(problemOf(() => play(at(fault), program(), skipped))).toBe('point-not-reached');
    expect(play(at(fault), program({ stable: [] }), skipped).outcome).toBe('not-reached');
  });

  test('has trials without a lock unless it needs one', () => {
    const noLock = program({ points: [], acquirePoints: [], lockNames: [] });
    expect(ids(fault, noLock).length > 0).toBe(!testTraitsOf(fault).needsLock);
  });
});

test.each([
  ['lose-replica', ['pause', 'server', 'expire', 'resume', 'server']],
  ['change-leader', ['pause', 'server', 'expire', 'resume', 'server']],
  ['crash-primary', ['server', 'deliver']],
  // A fault of a context may silence the server of A.
  ['disk-stall', ['server', 'server', 'deliver']],
])('%s begins, ends and resumes A in the order %j', (fault, order) => {
  const types = play(at(fault)).actions.map(({ type }) => type);
  expect(types.filter((type) => order.includes(type))).toEqual(order);
});

describe('overlap', () => {
  test('holds A before the acquire and after the release, but not at a renewal', () => {
    const renewal = point('PEXPIRE', { lockEffect: 'renew', anywhere: true });
    expect(ids('overlap', program({ anyPoints: [...anywhere, renewal] }))).toEqual(
      ['lock:SET', 'db:SELECT', 'db:UPDATE', 'lock:DEL', 'db:COMMIT'].map((id) => `overlap:${id}`),
    );
    expect(ids('overlap', program({ canShareProcess: true }))).toContain(
      'overlap:db:UPDATE:same-process',
    );
  });

  test.each([true, false])(
    'gives one worker both tasks at its write, if showsEnd is %s',
    (showsEnd) => {
      const unit = { ...taskKind.traits(undefined), showsEnd };
      expect(ids('overlap', program({ unit }))).toContain('overlap:db:UPDATE:same-process');
    },
  );

  test('starts both first, ends no lease, and suspends a waiting B while A finishes', () => {
    const { schedule, busy } = play(at('overlap'), program(), { 'wait B turn': { B: waits } });
    expect(schedule).toEqual([
      ...['start A standby', 'start B standby', 'wait A ready', 'wait B ready'],
      ...['deliver A', 'wait A point', 'deliver B', 'wait B turn', 'check B during'],
      ...['suspend B', 'deliver A', 'wait A turn', 'deliver B', 'wait A end', 'check A after'],
    ]);
    expect(busy).toBe('waited');
  });

  test('keeps no job on standby that subscribes first, because its rival would take it for dead', () => {
    const { schedule } = play(at('overlap'), program({ profile: { subscribesFirst: true } }));
    expect(schedule.slice(0, 3)).toEqual(['start A', 'wait A point', 'start B']);
  });

  test('does not count a trial in which a lease ended, unless the program outlives its lease', () => {
    const lapsed = { 'check A after': { disturbance: 'the lease expired', violated } };
    expect(play(at('overlap'), program(), lapsed)).toMatchObject({
      outcome: 'not-reached',
      disturbed: true,
    });
    const slow = play(at('overlap'), program({ profile: { outlivesLease: true } }), lapsed);
    expect([slow.need, slow.disturbed]).toEqual(['lost-lease', undefined]);
  });

  test('has no evidence if B sent nothing, and does not pass if the lease cut its turn short', () => {
    const silent = play(at('overlap'), program(), { 'wait B turn': { B: { finished: true } } });
    expect(silent.evidence?.[0]?.holds).toBe(false);
    const cutShort = { B: { ...waits, blockedBy: { kind: 'lease', text: '' } } } as const;
    expect(play(at('overlap'), program(), { 'wait B turn': cutShort }).outcome).toBe('not-reached');
  });

  test('is inconclusive if a held request is lost, unless the program exited without it', () => {
    const lost = (abandoned: boolean) => () =>
      play(at('overlap'), program(), {
        'check A after': {
          A: { lastHeld: { channel: 'db', text: '', delivered: false, abandoned } },
        },
      });
    expect([problemOf(lost(false)), lost(true)().outcome]).toEqual([
      'not-delivered',
      'not-delivered',
    ]);
  });

  test('checks no data in a deadlock', () => {
    const { outcome, schedule } = play(at('overlap'), program(), {
      'wait A end': { deadlocked: true },
    });
    expect([outcome, schedule.at(-1)]).toEqual(['stuck', 'wait A end']);
  });

  test.each([
    [true, ['rerun B']],
    [false, []],
  ])('before it reports a violation, runs B again only if it gave up: %s', (gaveUp, reruns) => {
    const { schedule } = play(at('overlap'), program(), {
      'check A after': { violated, B: { gaveUp } },
    });
    expect(schedule.filter((action) => action.startsWith('rerun'))).toEqual(reruns);
  });

  test('lets B give up once, and at every point only if it then uses the data', () => {
    const done = (plan: TrialSpec, outcome: Partial<StrategyResult>) => ({
      report: partial<TrialReport>({ ...plan, events: [] }),
      outcome: { outcome: 'passed', ...outcome } as const,
    });
    const singles = [point('SELECT'), update].map((one) =>
      done(at('overlap', { point: one }), { busy: 'waited', pairs: [update] }),
    );
    const next = (busy?: StrategyResult['busy']) => {
      const patient = busy && done(at('overlap', { variant: 'gives-up' }), { busy });
      return strategyOf('overlap')
        .followUps?.([singles, patient ?? []].flat())
        .map(trialId);
    };
    expect(next()).toEqual(['overlap:db:UPDATE:gives-up']);
    expect(next('used-data')).toEqual(['overlap:db:SELECT:gives-up']);
    expect(next('left')).toEqual(['overlap:db:SELECT+db:UPDATE', 'overlap:db:UPDATE+db:UPDATE']);
  });

  test('sends the second trigger to the same process', () => {
    const { schedule } = play(at('overlap', { variant: 'same-process' }));
    expect(schedule.filter((action) => action.startsWith('start'))).toEqual([
      'start A',
      'start B sameProcess',
    ]);
  });
});

describe('error', () => {
  const leaves = (leftMs: number | undefined, exited = true) => ({
    A: { finished: true, exited, locks: [lock({ leftMs })] },
  });

  test.each([
    [600_000, undefined, 'passed'],
    [undefined, undefined, 'violated'],
    [30_000, undefined, 'passed'],
    [600_000, 600_000, 'passed'],
    [30_000, 10_000, 'violated'],
  ])(
    'a lock that is left with %s ms, and a limit of %s: %s',
    (leftMs, maxLeftBehindMs, outcome) => {
      const facts = program({ maxLeftBehindMs });
      const reactions = { 'wait A stuck': leaves(leftMs), 'wait A unlocked': leaves(leftMs) };
      const { schedule, verdict } = playAndJudge(at('error'), facts, reactions);
      expect(verdict.outcome).toBe(outcome);
      expect(verdict.exercised).toContain('lock-released');
      expect(verdict.warnings).toHaveLength(outcome === 'passed' ? 1 : 0);
      expect(schedule.includes('expire A')).toBe(outcome === 'passed');
    },
  );

  test('a running program that keeps renewing its lease violates lock-released', () => {
    const { verdict } = playAndJudge(
      at('error'),
      program({ unit: requestKind.traits(undefined) }),
      {
        'wait A stuck': leaves(30_000, false),
        'wait A unlocked': { timedOut: true },
      },
    );
    expect(verdict.violations).toMatchObject([{ invariant: 'lock-released' }]);
  });

  test('a failed release does not violate lock-released', () => {
    const release = point('DEL', { lockEffect: 'release' });
    const { outcome, exercised } = play(at('error', { point: release }), program(), {
      'wait A stuck': leaves(600_000),
    });
    expect([outcome, exercised]).toEqual(['passed', []]);
  });

  test('runs B between the writes that follow the error', () => {
    const reply = { text: 'error', status: 'rejected', injected: true } as const;
    const requests = [request('SET', { reply }), request('SELECT'), request('UPDATE', { atMs: 2 })];
    const { pairs } = play(at('error'), program(), {
      'wait A stuck': { A: { finished: true, locks: [], requests } },
      'wait A unlocked': {},
    });
    expect(pairs?.map(({ id }) => id)).toEqual(['db:UPDATE']);
    expect(play(at('error', { pair: update })).schedule.slice(6, 10)).toEqual([
      'fail A',
      'wait A point',
      'deliver B',
      'wait B turn',
    ]);
  });
});

describe('stop', () => {
  test('runs B at once if the signal handler releases the lock and A keeps working', () => {
    const order = (exited: boolean) =>
      play(at('stop'), program(), {
        'wait A quiet': [{ A: { locks: [], exited } }],
      }).schedule.filter((action) => ['start B', 'deliver A'].includes(action));
    expect(order(false)).toEqual(['start B', 'deliver A']);
    expect(order(true)).toEqual(['deliver A', 'start B']);
  });

  test('signals A after its last work, while B holds the lock that A lost', () => {
    expect(ids('stop').at(-1)).toBe('stop:db:UPDATE:expired');
    const { outcome, need, schedule } = play(at('stop', { variant: 'expired' }), program(), {
      'wait B stuck': { B: { held: true, locks: [lock()] } },
    });
    expect([outcome, need]).toEqual(['passed', 'lost-lease']);
    expect(schedule.slice(2, 9)).toEqual([
      ...['pause A', 'expire A', 'start B', 'wait B stuck', 'check B during', 'stop A', 'resume A'],
    ]);
  });
});

describe('the faults that end a lease', () => {
  test.each(['pause', 'crash', 'cut'] as const)('%s requires a takeover', (fault) => {
    const contends = { requests: [request('SET', { contests: true })] };
    const refused = { 'check B during': { takeover: false }, 'check A after': { B: contends } };
    expect(problemOf(() => play(at(fault), program(), refused))).toBe('no-takeover');
    expect(play(at(fault), program(), { 'check B during': {} }).outcome).toBe('not-reached');
  });

  test('a lock without expiry ends the trial once B has failed to get it', () => {
    const { outcome, schedule } = play(at('pause'), program(), {
      'check B during': { unexpired: 'no-expiry' },
    });
    expect([outcome, schedule.at(-1)]).toEqual(['stuck', 'check B during']);
  });

  test('a leader is also paused while it is idle', () => {
    const leader = program({ unit: termKind.traits(undefined), profile: { keepsLock: true } });
    expect(ids('pause', leader)).toContain('pause:db:UPDATE:after');
    expect(ids('pause')).not.toContain('pause:db:UPDATE:after');
    expect(play(at('pause', { timing: 'after' }), leader).schedule.slice(2, 6)).toEqual([
      ...['deliver A', 'wait A idle', 'suspend A', 'pause A'],
    ]);
  });

  test('cut waits for a short lease, and shortens a long one', () => {
    const expiry = (leaseMs: number) =>
      play(at('cut'), program({ profile: { leaseMs } })).schedule.find((one) =>
        one.startsWith('expire'),
      );
    expect([expiry(3000), expiry(60_000)]).toEqual(['expire A wait', 'expire A']);
  });
});

test('lose-reply reports a session that keeps the lock of a lost acquire alive', () => {
  const acquire = point('SET', { lockEffect: 'acquire' });
  const { verdict } = playAndJudge(at('lose-reply', { point: acquire }), program(), {
    'wait A stuck': { A: { locks: [lock({ inSession: true })] } },
    'wait A works': [{ timedOut: true }, { timedOut: true }],
  });
  expect(verdict.violations).toMatchObject([{ invariant: 'lock-expires' }]);
});

test('a partition is inconclusive if the wait for the election made A time out', () => {
  const lastHeld = { channel: 'lock', text: 'SET paid', delivered: true, timedOut: true };
  const impatient = { 'check A after': { A: { lastHeld } } };
  expect(problemOf(() => play(at('partition'), program(), impatient))).toBe('not-delivered');
});

describe('waiter', () => {
  const longWait = at('waiter', { variant: 'long-wait' });
  const reactions = (checks: number, change: object = {}) => ({
    'wait A end': { B: { requests: [request('SET', { lockEffect: 'acquire' })] } },
    'wait B turn': { B: { ...waits, requests: [request('SET', { contests: true, atMs: 4000 })] } },
    'wait B stops-waiting': Array.from({ length: checks }, () => ({ timedOut: true, ...change })),
  });

  test('passes only if B has waited for a whole lease', () => {
    expect(play(longWait, program(), reactions(2)).outcome).toBe('passed');
    expect(play(longWait, program(), reactions(1)).outcome).toBe('not-reached');
  });

  test('does not blame B for removing a lock that only fencepost had renewed', () => {
    expect(play(longWait, program(), reactions(2, { A: { locks: [] } })).disturbed).toBe(true);
  });

  test('waits for a long lease only if the fault is named', () => {
    const profile = { leaseMs: 30_000 };
    expect(play(longWait, program({ profile })).schedule).toEqual([]);
    expect(
      play(longWait, program({ profile, namedFaults: ['waiter'] }), reactions(2)).outcome,
    ).toBe('passed');
  });
});

test('a renewal that a leader has not sent yet prevents a pass', () => {
  const plan = at('pause', { point: point('PEXPIRE', { lockEffect: 'renew' }) });
  const playWith = (A: object) =>
    play(plan, program({ unit: termKind.traits(undefined) }), {
      'wait A point': { A: { finished: true, ...A } },
    });
  expect(problemOf(() => playWith({}))).toBe('point-not-reached');
  const release = request('DEL', { point: point('DEL', { lockEffect: 'release' }) });
  expect(playWith({ requests: [release] }).outcome).toBe('not-reached');
});

test('a failover has every pair', () => {
  const release = point('DEL', { channel: 'lock', lockEffect: 'release' });
  const pairsAt = (held: typeof update, pairs: readonly (typeof update)[]) =>
    strategyOf('lose-primary')
      .followUps?.([
        {
          report: at('lose-primary', { point: held }) as TrialReport,
          outcome: { outcome: 'passed', pairs },
        },
      ])
      .map(({ pair }) => pair);
  const all = [point('SELECT'), update, release];
  expect([pairsAt(update, all), pairsAt(release, all)]).toEqual([all, all]);
});

test('a primary also dies during the work of a client that waits for replicas', () => {
  const points = [point('WAIT', { writes: true }), point('SELECT'), update];
  const variantsOf = (needsReplicatedFailover: boolean) =>
    strategyOf('lose-primary')
      .plan(program({ needsReplicatedFailover, points, replicaWaits: ['db:WAIT'] }))
      .filter(({ variant }) => variant !== undefined);
  expect([variantsOf(false), variantsOf(true)]).toMatchObject([
    [],
    [{ variant: 'replicated', point: update }],
  ]);
  const { actions } = play(at('lose-primary', { point: update, variant: 'replicated' }));
  expect(actions.filter(({ type }) => type === 'server')).toMatchObject([
    { fault: 'crash-primary' },
  ]);
});
