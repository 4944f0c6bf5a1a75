/** The rules for trials of the lock client, and for trials that leave their plan. */
import { expect, it } from 'vitest';
import { causeLine } from '../../../src/app-test/instance/failure-output.ts';
import { plannedId, trialId } from '../../../src/chaos/model/trial-names.ts';
import { point } from './fake-executor.ts';
import { queueWith } from './fake-queue.ts';
import { tester, type Program } from './serial-tester.ts';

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
  const queue = queueWith({}, ['overlap', 'waiter']);
  const order: string[] = [];
  const submit = (fault: string, isPair: boolean) =>
    queue.submit({ fault, isPair, rank: 0 }, () => Promise.resolve(order.push(fault)));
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
