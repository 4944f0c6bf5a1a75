/** What the verdict makes of a wait for the lock. */
import { describe, expect, test } from 'vitest';
import type { InstanceEnd, TrialObservation } from '../../../src/app-test/record/observation.ts';
import type { RecordedRequest, TrialFacts } from '../../../src/app-test/record/trial.ts';
import { judgeTrial } from '../../../src/app-test/verdict/judge.ts';
import { play, point, program, request, trialFacts } from './fake-executor.ts';
import { tester } from './serial-tester.ts';

type Waiter = Partial<InstanceEnd> & { requests?: readonly RecordedRequest[] };

const { reference } = tester(() => ({ tables: {} }), {});
const attempt = (atMs: number) =>
  request('SET', { role: 'lock', contests: true, atMs, repliedMs: atMs });
const work = (atMs: number) => request('UPDATE', { guarded: true, atMs });
const release = (atMs: number) => request('DEL', { role: 'lock', lockEffect: 'release', atMs });
const timing = { leaseMs: 3000, workMs: 20, waitTimeoutMs: 10_000, maxLeftBehindMs: 0, lagMs: 0 };
const ended = { failed: false, hasSubscribed: false };

/** A works, and releases the lock at 1 ms. @returns the cause of the violation, or the outcome */
function judge(
  observation: TrialObservation,
  { requests = [], ...B }: Waiter,
  more: Partial<TrialFacts> = {},
) {
  const ofB = requests.map((one) => ({ ...one, instance: 'B' }) as const);
  const facts = trialFacts({
    ...{ fault: 'waiter', isStrict: true, observation, timing },
    instances: { A: ended, B: { ...ended, ...B } },
    requests: [work(0), release(1), ...ofB],
    ...more,
  });
  const { violations, outcome } = judgeTrial(facts, reference);
  return violations[0]?.cause?.code ?? outcome;
}

describe('after a release', () => {
  const handover = { kind: 'handover' } as const;
  const hasSubscribed = true;
  const gaveUp = { hasSubscribed, failed: true, endedMs: 8000 };
  const sleeps = { hasSubscribed, requests: [work(5000)] };
  const blocking = (repliedMs: number) =>
    request('BLPOP', { channel: 'lock', sentMs: 0, repliedMs });
  const queuedUntil = (atMs: number) => ({
    ...{ failed: true, endedMs: 8000 },
    requests: [request('create', { lockEffect: 'acquire', atMs: 0.5 }), release(atMs)],
  });
  const attempts = [1000, 2000, 3000, 4000].map(attempt);

  test.each([
    ['subscribes and times out', gaveUp, 'missed-wakeup'],
    ['unsubscribes when it times out', { ...gaveUp, unsubscribedMs: 7900 }, 'missed-wakeup'],
    ['subscribes and sleeps for a lease', sleeps, 'inconclusive'],
    ['is refused for a lease', { requests: [...attempts, work(5000)] }, 'inconclusive'],
    ['is blocked for a lease', { requests: [blocking(4900), work(5000)] }, 'inconclusive'],
    ['subscribes and works at once', { hasSubscribed, requests: [work(100)] }, 'passed'],
    ['is woken by the server, and is slow', { requests: [blocking(5), work(5000)] }, 'passed'],
    ['backs off for a long time', { requests: [work(9000)] }, 'passed'],
    ['unsubscribes, and is slow to exit', { ...gaveUp, unsubscribedMs: 100 }, 'passed'],
    ['leaves the queue, and is slow to exit', { ...gaveUp, requests: [release(100)] }, 'passed'],
    ['times out at the head of a queue', queuedUntil(7900), 'inconclusive'],
    ['leaves its place in time, and is slow to exit', queuedUntil(100), 'passed'],
    ['is slow to exit', { failed: true, endedMs: 8000 }, 'passed'],
  ])('a waiter that %s', (_, B, result) => {
    expect(judge(handover, B)).toBe(result);
  });

  test.each([
    [{ lagMs: 3000 }, 'inconclusive'],
    [{ lagMs: 300, stalledShare: 0.5 }, 'inconclusive'],
    [{ lagMs: 300, stalledShare: 0.1 }, 'missed-wakeup'],
  ])('a machine that stalled convicts nobody: %o', (lag, result) => {
    expect(judge(handover, gaveUp, { timing: { ...timing, ...lag } })).toBe(result);
  });

  test('a guess needs no decision if the data does not need the lock, or the file accepts it', () => {
    expect(judge(handover, sleeps, { isStrict: false })).toBe('passed');
    const tolerate = [{ invariant: 'progress', fault: 'waiter' }];
    expect(judge(handover, sleeps, { tolerate })).toBe('missed-wakeup');
  });

  test('a failure after a long wait may have another cause', () => {
    const requests = [request('SET', { lockEffect: 'acquire', atMs: 5100 })];
    expect(judge({ kind: 'long-wait' }, { failed: true, requests })).toBe('inconclusive');
    expect(judge({ kind: 'long-wait' }, { requests })).toBe('passed');
  });
});

test.each([
  ['polls, and gives up in time', { requests: [attempt(0), attempt(9900)] }, 'passed'],
  ['subscribes, and gives up in time', { hasSubscribed: true }, 'passed'],
  ['unsubscribes early', { hasSubscribed: true, unsubscribedMs: 100 }, 'not-reached'],
  ['asks once, and is slow to exit', {}, 'not-reached'],
  ['asks twice, and is slow to exit', { requests: [attempt(0), attempt(5)] }, 'not-reached'],
  ['gives up at once', { endedMs: 10 }, 'wrong-wait-timeout'],
  [
    'finds its work done',
    { endedMs: 10, requests: [attempt(0), request('SELECT', { atMs: 5 })] },
    'not-reached',
  ],
  ['never asks for the lock', { requests: [] }, 'not-reached'],
])('with lock.waitTimeout, a waiter that %s', (_, B, result) => {
  const waiter = { endedMs: 10_000, requests: [attempt(0)], ...B };
  expect(judge({ kind: 'timed-wait', isOverdue: false }, waiter)).toBe(result);
});

test.each([
  ['works after the release', [attempt(0), work(17_500)], 'wrong-wait-timeout'],
  ['may only be slow to exit', [attempt(0)], 'not-reached'],
])('with lock.waitTimeout, an overdue waiter that %s', (_, requests, result) => {
  expect(judge({ kind: 'timed-wait', isOverdue: true }, { requests })).toBe(result);
});

test.each([
  ['in the reply to its acquire', 5100, { kind: 'long-wait' }],
  ['silently, in a queue', 100, undefined],
])('records the failure of a waiter that was granted the lock %s', (_, atMs, observation) => {
  const plan = { fault: 'waiter', point: point('UPDATE'), variant: 'long-wait' } as const;
  const reactions = {
    'wait B turn': { B: { requests: [attempt(0)] } },
    'wait B stops-waiting': [{ timedOut: true }, { timedOut: true }],
    'wait A end': {
      A: { requests: [release(5000)] },
      B: { failed: true, requests: [request('SET', { lockEffect: 'acquire', atMs })] },
    },
  };
  expect(play(plan, program(), reactions).observation).toEqual(observation);
});

test.each([
  [false, 'passed'],
  [true, 'violated'],
])('a mutual wait that ends is a deadlock if an instance fails (%s)', (failed, outcome) => {
  const awaited = { A: 'b', B: 'a' };
  const lockObservations = [{ kind: 'mutual-wait', awaited, hasLasted: false }] as const;
  const facts = trialFacts({ lockObservations, instances: { A: ended, B: { ...ended, failed } } });
  expect(judgeTrial(facts, reference).outcome).toBe(outcome);
});

test.each([
  [0, undefined, 'violated'],
  [5000, undefined, 'inconclusive'],
  [5000, 20, 'violated'],
])('a deadlock after a stall of %i ms, which a server reported at %s', (lagMs, atMs, outcome) => {
  const observed = [{ invariant: 'no-deadlock', kind: 'lock', detail: '', atMs }] as const;
  const facts = trialFacts({ observed, timing: { ...timing, timeoutMs: 10_000, lagMs } });
  expect(judgeTrial(facts, reference).outcome).toBe(outcome);
});

test.each([
  [3500, 0.5, 'inconclusive'],
  [3500, 0, 'violated'],
  [100, 0.5, 'violated'],
])(
  'an error after %i ms with the lock, if %d of the trial was stalled',
  (atMs, stalledShare, outcome) => {
    const usual = { exit: 0 };
    const errors = tester(() => ({ tables: {} }), usual, { noErrors: ['no-errors'] });
    const requests = [attempt(0), release(atMs)];
    const failed = { exit: 1 };
    const facts = { requests, timing: { ...timing, stalledShare } };
    expect(errors.judge({}, failed, usual, facts).outcome).toBe(outcome);
  },
);

describe('the trial of lock.waitTimeout', () => {
  const plan = { fault: 'waiter', point: point('UPDATE'), variant: 'wait-timeout' } as const;
  const facts = program({ waitTimeoutMs: 10_000, profile: { inSession: true } });

  test('keeps the lease of A alive during a long first turn of B', () => {
    const { actions, observation } = play(plan, facts);
    const turn = actions.find((one) => one.type === 'wait' && one.until === 'turn');
    expect(turn).toMatchObject({ instance: 'B', prolongs: true });
    expect(observation?.kind).toBe('timed-wait');
  });

  test('is inconclusive if that lease still ends', () => {
    const { outcome, problem } = play(plan, facts, {
      'wait B stops-waiting': { A: { locks: [] } },
    });
    expect([outcome, problem?.code]).toEqual(['inconclusive', 'fault-not-proven']);
  });
});
