/** A trial is judged under the fault that it had, and a guess never makes it pass. */
import { describe, expect, it } from 'vitest';
import type { TrialFacts } from '../../../src/app-test/record/trial.ts';
import type { FinishedTrial } from '../../../src/app-test/strategies/strategy.ts';
import { needsRepeat } from '../../../src/app-test/sweep/repeats.ts';
import { acceptedRisk } from '../../../src/app-test/verdict/tolerance.ts';
import { judgeTrial } from '../../../src/app-test/verdict/judge.ts';
import { Reference } from '../../../src/app-test/verdict/reference.ts';
import { request, trialFacts } from './fake-executor.ts';
import { tester, trialMs, type Program } from './serial-tester.ts';
import { partial } from '../../helpers/partial.ts';

const deposit: Program = (count) => ({ tables: { account: [{ id: 1, balance: 10 * count }] } });
const usual = { exit: 0, writes: ['account.balance'] };
const [lostUpdate, intact] = [deposit(1, 1, 0).tables, deposit(2, 1, 0).tables];
const { judge, reference, resultOf } = tester(deposit, usual);
const judged = (tables: typeof intact, facts: Partial<TrialFacts>) =>
  judge(tables, usual, usual, facts);

const ending = { outcome: 'not-reached', disturbed: true } as const;
const observed = [{ invariant: 'paid-once', kind: 'sql', detail: '' }] as const;
const duplicate = [{ invariant: 'one-charge', kind: 'at-most-once', detail: '' }] as const;
const timeout = (isObserved: boolean) =>
  ({ ending, disturbance: { fault: 'lose-reply', isObserved, note: '' } }) as const;

describe('a delay that has cost a lease', () => {
  const lapsed = {
    ...{ ending, observed },
    grants: [{ instance: 'A', name: 'lock:pay', fromMs: 0, toMs: 5, end: 'expired' }],
    requests: [request('UPDATE', { guarded: true, atMs: 10 })],
  } as const;

  it('is a pause', () => {
    const verdict = judged(intact, lapsed);
    expect(verdict).toMatchObject({ outcome: 'violated', fault: 'pause', need: 'lost-lease' });
  });

  it('is not excused by a tolerated pause if the lock is only a guess', () => {
    const facts = trialFacts({ ...lapsed, tolerate: [{ invariant: 'paid-once', fault: 'pause' }] });
    const guessed = new Reference({ ...reference.baseline, lock: 'guessed' });
    expect(judgeTrial(facts, reference).problem).toBeUndefined();
    const { outcome, problem } = judgeTrial(facts, guessed);
    expect([outcome, problem?.code]).toEqual(['inconclusive', 'invariant-unchecked']);
    expect(problem?.hint).toContain('name: "lock:pay"');
  });
});

describe('a delay that has become a timeout', () => {
  it.each([true, false])("violates the user's invariant (observed: %s)", (isObserved) => {
    expect(judged(intact, { ...timeout(isObserved), observed })).toMatchObject({
      outcome: 'violated',
      fault: 'lose-reply',
      need: 'failed-request',
    });
  });

  it.each([
    ['observed', timeout(true), 'not-reached'],
    ['guessed', timeout(false), 'inconclusive'],
    ['in an older record', { ending }, 'inconclusive'],
  ])('is outside "under" only if that is certain: %s', (_, facts, outcome) => {
    expect(judged(lostUpdate, facts).outcome).toBe(outcome);
    expect(judged(intact, facts).outcome).toBe('not-reached');
  });

  it.each([
    [true, 'violated'],
    [false, 'inconclusive'],
  ])('is tolerated only if that is certain (observed: %s)', (isObserved, outcome) => {
    const tolerate = [{ invariant: 'paid-once', fault: 'lose-reply' }];
    expect(judged(intact, { ...timeout(isObserved), observed, tolerate }).outcome).toBe(outcome);
  });

  it('is not covered by a tolerated pause', () => {
    const risks = [{ invariant: 'paid-once', fault: 'pause' }];
    const under = (actual: string) =>
      acceptedRisk(risks, 'paid-once', { actual, planned: 'slow-holder' });
    expect([under('slow-holder'), under('lose-reply')]).toEqual([risks[0], undefined]);
  });

  it('is not repeated once it has shown damage that is undecided', () => {
    const repeats = (tables: typeof intact) => {
      const report = { ...judged(tables, timeout(false)), fault: 'overlap' };
      return needsRepeat(partial<FinishedTrial>({ report, outcome: ending }), []);
    };
    expect([repeats(lostUpdate), repeats(intact)]).toEqual([false, true]);
  });
});

describe('a holder that renews, and loses its lock without a fault', () => {
  const lapsed = (lagMs: number, fault = 'pause') =>
    judged(intact, {
      ...{ fault: 'slow-holder', observed, observation: { kind: 'stopped-renewing' } },
      grants: [{ instance: 'A', name: 'lock:pay', fromMs: 0, toMs: 5000, end: 'expired' }],
      timing: { leaseMs: 3000, workMs: 10, maxLeftBehindMs: 60_000, lagMs },
      tolerate: [{ invariant: 'paid-once', fault }],
    });

  it('is covered by a tolerated slow holder, but not by a tolerated pause', () => {
    expect(lapsed(0)).toMatchObject({ outcome: 'violated', accepted: [] });
    expect(lapsed(0, 'slow-holder').accepted).toHaveLength(1);
  });

  it('is not convicted on a machine that stalled', () => {
    expect(lapsed(2000)).toMatchObject({ outcome: 'inconclusive', violations: [] });
  });
});

describe('with lock.mustRenew', () => {
  const grant = { instance: 'A', name: 'lock:pay', fromMs: 0, toMs: 3000 } as const;
  const slow = (facts: Parameters<typeof judged>[1], lagMs = 0) =>
    judged(intact, {
      ...{ fault: 'slow-holder', mustRenew: true, renewal: 'none' },
      grants: [{ ...grant, end: 'expired' }],
      timing: { leaseMs: 3000, workMs: 10, lagMs },
      tolerate: ['paid-once', 'lock-renewed'].map((invariant) => ({ invariant, fault: 'pause' })),
      ...facts,
    });

  it('a lease that lapses is a violation without any damage, and no tolerated pause covers it', () => {
    const violations = [{ invariant: 'lock-renewed', cause: { code: 'not-renewed' } }];
    expect(slow({})).toMatchObject({ outcome: 'violated', violations, accepted: [] });
    expect(slow({ observed }).accepted).toEqual([]);
    expect(slow({ observed, mustRenew: false }).accepted).toHaveLength(1);
  });

  it('a stalled machine leaves it undecided', () => {
    expect(slow({}, 2000)).toMatchObject({ outcome: 'inconclusive', violations: [] });
  });

  it('only a lease that was kept satisfies it', () => {
    const kept = slow({ renewal: 'renews', grants: [{ ...grant, end: 'released' }] });
    expect([kept.outcome, kept.exercised.includes('lock-renewed')]).toEqual(['passed', true]);
    expect(slow({ renewal: 'blocked' }).exercised).not.toContain('lock-renewed');
  });
});

it.each([
  ['pause', 1],
  ['crash', 0],
  ['stop', 0],
] as const)('after a %s of A, its dead process gives %i warnings', (type, count) => {
  const { operations, ...rest } = resultOf(intact, [usual, usual], trialMs);
  const A = operations.A && { ...operations.A, crashed: true };
  const result = { ...rest, operations: { ...operations, ...(A && { A }) } };
  const schedule = [{ type, instance: 'A' } as const];
  expect(judged(intact, { fault: type, schedule, result }).warnings).toHaveLength(count);
});

it('warns of a programming error after a fault', () => {
  const { operations, ...rest } = resultOf(intact, [usual, usual], trialMs);
  const crashed = Object.entries(operations).map(
    ([name, one]) => [name, { ...one, runtimeError: 'TypeError' }] as const,
  );
  const result = { ...rest, operations: Object.fromEntries(crashed) };
  const { outcome, warnings } = judged(intact, { fault: 'error', result });
  expect([outcome, warnings.length]).toEqual(['passed', 1]);
});

it('takes unfinished work for the cause of anything but a duplicate', () => {
  const unfinished = { ending: { ...ending, unfinished: true } };
  expect(judged(lostUpdate, { ...unfinished, observed }).outcome).toBe('not-reached');
  expect(judged(intact, { ...unfinished, observed: duplicate }).outcome).toBe('violated');
});
