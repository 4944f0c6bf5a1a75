/** An instance that was given an error, or found the lock busy, may log that and stop. */
import { expect, test } from 'vitest';
import { request } from './fake-executor.ts';
import { tester, type Program } from './serial-tester.ts';

const rows = (...outcomes: string[]) => outcomes.map((outcome) => ({ outcome }));
/** The first run refunds, and every run adds a row to the log. */
const refund: Program = (count) => ({
  tables: {
    refund: count > 0 ? [{ amount: 60 }] : [],
    log: rows(...['refunded', 'skipped'].slice(0, count)),
  },
});
const usual = { exit: 0, writes: ['refund', 'log'] };
const { judge } = tester(refund, usual);

const error = request('SET', {
  role: 'lock',
  reply: { text: 'error', status: 'rejected', injected: true },
});
const busy = request('SET', { role: 'lock', busyLock: 'lock' });
const entry = request('INSERT', { signature: 'log', atMs: 5 });
const logged = {
  tables: { refund: [{ amount: 60 }], log: rows('failed', 'refunded') },
  A: { exit: 1, writes: ['log'] },
  requests: [error, entry],
};

test.each([
  ['logs the error, and fails', {}, 'passed'],
  ['logs a failed acquire, and exits 0', { A: { exit: 0, writes: ['log'] } }, 'passed'],
  [
    'writes after another error, and exits 0',
    { A: { exit: 0, writes: ['log'] }, requests: [{ ...error, role: 'data' } as const, entry] },
    'violated',
  ],
  ['was given no error', { requests: [entry] }, 'violated'],
  ['wrote before the error', { requests: [{ ...error, arrivedMs: 9 }, entry] }, 'violated'],
  ['does work of the holder', { requests: [error, { ...entry, guarded: true }] }, 'violated'],
  [
    'logs a busy lock',
    { A: { exit: 0, writes: ['log'], refusedLock: true }, requests: [busy, entry] },
    'passed',
  ],
  ['waited for the lock, and got it', { requests: [busy, entry] }, 'violated'],
  [
    'adds more than a run does',
    { tables: { ...logged.tables, log: rows('failed', 'failed', 'refunded') } },
    'violated',
  ],
  [
    'logs, while other data is damaged',
    { tables: { ...logged.tables, refund: [{ amount: 60 }, { amount: 60 }] } },
    'violated',
  ],
])('an instance that %s', (_, change, outcome) => {
  const { tables, A, requests } = { ...logged, ...change };
  expect(judge(tables, A, usual, { fault: 'crash', requests }).outcome).toBe(outcome);
});
