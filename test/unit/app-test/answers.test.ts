import { expect, it } from 'vitest';
import { lockAnswers } from '../../../src/chaos/model/app-answers.ts';
import type { AppReport } from '../../../src/chaos/model/app-report.ts';
import { answerLines } from '../../../src/app-test/reports/answers.ts';

const trial = { fault: 'pause', takeover: true, exercised: ['balance', 'lock-expires'] };
const report = {
  progress: { parts: [] },
  lock: { names: ['account'] },
  verdicts: [{ invariant: 'balance', builtIn: false }],
  trials: [trial],
  confirmations: [],
  findings: [],
  problems: [],
};
const staleWrite = { fault: 'pause', kind: 'sql', confirmed: false };
const deadlock = { fault: 'overlap', kind: 'lock', confirmed: true, cause: { code: 'lock-order' } };

it.each([
  ['a pass', {}, 'held', 'held'],
  ['an incomplete test', { problems: [{ code: 'timeout' }] }, 'held', 'not-exercised'],
  [
    'no check of the data',
    { trials: [{ ...trial, exercised: ['lock-expires'] }] },
    'held',
    'not-exercised',
  ],
  ['an unconfirmed stale write', { findings: [staleWrite] }, 'held', 'not-exercised'],
  [
    'a tolerated stale write',
    { findings: [{ ...staleWrite, tolerated: 'rare' }] },
    'held',
    'violated',
  ],
  ['a deadlock of the callers', { findings: [deadlock] }, 'held', 'held'],
  [
    'a stuck queue',
    { findings: [{ ...deadlock, cause: { code: 'waits-for-itself' } }] },
    'violated',
    'held',
  ],
])('answers after %s', (_, change, client, lostLease) => {
  const answers = lockAnswers({ ...report, ...change } as unknown as AppReport);
  expect([answers?.client.verdict, answers?.lostLease.verdict]).toEqual([client, lostLease]);
});

it('counts the trials of the client that were not judged', () => {
  const trials = [
    { fault: 'waiter', exercised: ['progress'] },
    { fault: 'waiter', dropped: true },
  ];
  const answers = lockAnswers({ ...report, trials } as unknown as AppReport);
  expect(answers?.client).toMatchObject({ trials: 1, droppedTrials: 1 });
});

it.each([
  ['renews', 'held', 'good'],
  ['none', 'held', 'good'],
  ['ineffective', 'not-exercised', 'warn'],
])('with the renewal %s, the answer about the client is %s', (renewal, verdict, tone) => {
  const slow = { ...report, trials: [{ ...trial, renewal }] } as unknown as AppReport;
  expect(lockAnswers(slow)?.client.verdict).toBe(verdict);
  expect(answerLines({ ...slow, answers: lockAnswers(slow) })[0]?.tone).toBe(tone);
});
