/** The rules for trials of the lock client, and for trials that leave their plan. */
import { expect, it } from 'vitest';
import { causeLine } from '../../../src/app-test/instance/failure-output.ts';
import { missedRelease } from '../../../src/app-test/strategies/handover.ts';
import type { TrialState } from '../../../src/app-test/strategies/state.ts';
import { TrialQueue } from '../../../src/app-test/sweep/trial-queue.ts';
import { plannedId, trialId } from '../../../src/domain/run/app-report.ts';
import { point, program, request } from './fake-executor.ts';
import { tester, type Program } from './serial-tester.ts';

const work = (atMs: number) => request('UPDATE', { guarded: true, atMs });
const attempts = [1, 2, 3, 4].map((second) =>
  request('SET', { contests: true, atMs: 1000 * second }),
);
const subscribed = [{ control: 'subscription' }];
const gaveUp = { controls: subscribed, failed: true, endedMs: 8000 };
const leaves = request('DEL', { role: 'lock', lockEffect: 'release', atMs: 100 });
const blocking = (repliedMs: number) => request('BLPOP', { channel: 'lock', sentMs: 0, repliedMs });

it.each([
  ['subscribes and times out', { controls: subscribed, failed: true, endedMs: 8000 }, true],
  ['subscribes and sleeps for a lease', { controls: subscribed, requests: [work(5000)] }, true],
  ['is refused for a lease', { requests: [...attempts, work(5000)] }, true],
  ['subscribes and works at once', { controls: subscribed, requests: [work(100)] }, false],
  ['blocks in the server for a lease', { requests: [blocking(4900), work(5000)] }, true],
  ['is woken by the server, and is slow', { requests: [blocking(5), work(5000)] }, false],
  ['backs off for a long time', { requests: [work(9000)] }, false],
  ['unsubscribes, and is slow to exit', { ...gaveUp, unsubscribedMs: 100 }, false],
  ['unsubscribes only when it times out', { ...gaveUp, unsubscribedMs: 7900 }, true],
  ['leaves the queue, and is slow to exit', { ...gaveUp, requests: [leaves] }, false],
  ['is slow to exit', { failed: true, endedMs: 8000 }, false],
])('a waiter that %s', (_, B, hasMissed) => {
  const A = { requests: [work(0), request('DEL', { lockEffect: 'release', atMs: 1 })] };
  const state = { A, B: { requests: [], ...B } } as unknown as TrialState;
  expect(missedRelease(state, program()) !== undefined).toBe(hasMissed);
});

const deposit: Program = (count) => ({ tables: { account: [{ id: 1, balance: 10 * count }] } });
const usual = { exit: 0, writes: ['account.balance'] };
const lostUpdate = deposit(1, 1, 0).tables;

it.each([
  [true, 'inconclusive'],
  [false, 'passed'],
])(
  'does not pass other data under a named fault that "under" omits (%s)',
  (needsSerialData, outcome) => {
    const facts = { fault: 'error', needsSerialData };
    expect(tester(deposit, usual).outcome(lostUpdate, usual, usual, facts)).toBe(outcome);
  },
);

it('runs the single trials of every fault before any pair', async () => {
  const queue = new TrialQueue<string>(['overlap', 'waiter']);
  const order: string[] = [];
  const submit = (fault: string, isPair: boolean) =>
    queue.submit({ fault, isPair, rank: 0 }, () => Promise.resolve(order.push(fault)));
  queue.add('testbed');
  await Promise.all([submit('overlap', true), submit('waiter', false)]);
  expect(order).toEqual(['waiter', 'overlap']);
});

it('finds the planned trial of one with a target', () => {
  const planned = { fault: 'lock-request', point: point('UPDATE') };
  const id = trialId({ ...planned, variant: 'waiter-lost-reply', target: point('SET') });
  expect(plannedId(id)).toBe(trialId(planned));
});

it('quotes the exception of a Python traceback, and not the marker below it', () => {
  const message = 'psycopg2.errors.UndefinedTable: relation "job" does not exist';
  const lines = ['Traceback (most recent call last):', '  File "job.py"', message, 'LINE 1:', ' ^'];
  expect(causeLine(lines.join('\n'))).toBe(message);
});

it.each([
  ['a lease that the server was keeping', { expires: true, end: 'taken' }, 'violated'],
  ['a lock that depends on heartbeats', { expires: false, end: 'taken' }, 'not-reached'],
  ['a lock after an accidental expiry', { expires: true, end: 'expired' }, 'not-reached'],
] as const)('judges the removal of %s in a trial that left its plan', (_, grant, outcome) => {
  const verdict = tester(deposit, usual).judge(deposit(2, 1, 0).tables, usual, usual, {
    ending: { outcome: 'not-reached', disturbed: true },
    grants: [{ instance: 'B', name: 'lock', fromMs: 0, toMs: 5, ...grant }],
    observed: [{ invariant: 'no-foreign-release', kind: 'lock', detail: '', atMs: 5 }],
  });
  expect(verdict.outcome).toBe(outcome);
});
