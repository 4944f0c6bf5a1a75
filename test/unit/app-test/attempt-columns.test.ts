/** A job that needed a second attempt has another history in its row. Only the file can say that this is no damage. */
import { expect, test } from 'vitest';
import { request } from './fake-executor.ts';
import { tester, type Program } from './serial-tester.ts';

const done = { status: 'done', attempts: 1, error: '' };
const payOnce: Program = (count) => ({
  tables: {
    job: [count > 0 ? done : { status: 'ready', attempts: 0, error: '' }],
    payout: count > 0 ? [{ amount: 60 }] : [],
  },
});
const usual = { exit: 0, writes: ['job.attempts', 'payout', 'job.status'] };
const failsFirst = { exit: 0, writes: [...usual.writes, 'job.error'] };
const requests = [
  request('claim', { signature: 'job.attempts', lockEffect: 'acquire' }),
  request('fail', { signature: 'job.error', lockEffect: 'release' }),
  request('finish', { signature: 'job.status', lockEffect: 'release' }),
];
const retried = { job: [{ ...done, attempts: 2, error: 'busy' }], payout: [{ amount: 60 }] };

const judge = (tables: object, ignore: string[] = [], more = { requests }) =>
  tester(payOnce, usual, { ignore }).judge({ ...retried, ...tables }, usual, failsFirst, {
    fault: 'crash',
    ...more,
  });

test('the history of its attempts is undecided until the file lists it', () => {
  const { outcome, problem } = judge({});
  expect(outcome).toBe('inconclusive');
  expect(problem?.hint).toContain('ignore: [job.attempts, job.error]');
  expect(judge({}, ['job.attempts', 'job.error']).outcome).toBe('passed');
});

test.each([
  ['its status differs', { job: [{ status: 'failed', attempts: 2, error: 'busy' }] }],
  ['its work was done twice', { payout: [{ amount: 60 }, { amount: 60 }] }],
])('it is a violation if %s', (_, tables) => {
  expect(judge(tables).outcome).toBe('violated');
});

test('the same columns are business data if their statements leave the lease alone', () => {
  const plain = requests.map((one) => ({ ...one, lockEffect: undefined }));
  expect(judge({}, [], { requests: plain }).outcome).toBe('violated');
});
