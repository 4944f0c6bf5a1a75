import { expect, test } from 'vitest';
import { play, point, program, request } from './fake-executor.ts';

const attempt = request('SET', {
  role: 'lock',
  contests: true,
  reply: { status: 'accepted', text: 'nil' },
});
const work = request('UPDATE', { guarded: true, atMs: 17_500 });
const plan = { fault: 'waiter', point: point('UPDATE'), variant: 'wait-timeout' } as const;
const patient = program({ waitTimeoutMs: 10_000 });
const stillWaiting = (checks: number) => Array.from({ length: checks }, () => ({ timedOut: true }));

function resultOf(...args: Parameters<typeof play>) {
  const { violation, outcome } = play(...args);
  return violation?.cause?.code ?? outcome;
}

test.each([
  ['polls, and gives up in time', { endedMs: 10_000, requests: [attempt, attempt] }, 'passed'],
  [
    'subscribes, and gives up in time',
    {
      endedMs: 10_000,
      controls: [{ point: point('SUBSCRIBE'), arrivedMs: 1, control: 'subscription' as const }],
    },
    'passed',
  ],
  ['asks once, and is slow to exit', { endedMs: 10_000 }, 'not-reached'],
  ['gives up at once', { endedMs: 10 }, 'wrong-wait-timeout'],
  [
    'finds its work done',
    { endedMs: 10, requests: [attempt, request('SELECT', { atMs: 5 })] },
    'not-reached',
  ],
  ['never asks for the lock', { endedMs: 10_000, requests: [] }, 'not-reached'],
])('judges a waiter that %s', (_, B, result) => {
  const reactions = { 'wait B stops-waiting': { B: { requests: [attempt], ...B } } };
  expect(resultOf(plan, patient, reactions)).toBe(result);
});

test.each([
  ['works after the release', [attempt, work], 'wrong-wait-timeout'],
  ['may only be slow to exit', [attempt], 'not-reached'],
])('judges an overdue waiter that %s', (_, requests, result) => {
  const reactions = { 'wait B stops-waiting': stillWaiting(17), 'wait A end': { B: { requests } } };
  expect(resultOf(plan, patient, reactions)).toBe(result);
});

test.each([
  ['in the reply to its acquire', 5100, 'failed-after-wait'],
  ['silently, in a queue', 100, 'not-reached'],
])('judges the failure of a waiter that was granted the lock %s', (_, atMs, result) => {
  const reactions = {
    'wait B turn': { B: { requests: [attempt] } },
    'wait B stops-waiting': stillWaiting(4),
    'wait A end': {
      A: { requests: [request('DEL', { lockEffect: 'release', atMs: 5000 })] },
      B: { failed: true, requests: [request('SET', { lockEffect: 'acquire', atMs })] },
    },
  };
  expect(resultOf({ ...plan, variant: 'long-wait' }, program(), reactions)).toBe(result);
});

test.each([
  ['long after the release', 5000, 'missed-wakeup'],
  ['at the release, and is slow to exit', 1100, 'passed'],
])('judges a waiter that fails, and leaves the queue %s', (_, atMs, result) => {
  const release = request('DEL', { lockEffect: 'release', atMs: 1000 });
  const requests = [{ ...attempt, queued: true }, request('DEL', { lockEffect: 'release', atMs })];
  const end = {
    A: { requests: [{ ...work, atMs: 900 }, release] },
    B: { requests, failed: true, endedMs: 5100 },
  };
  expect(
    resultOf({ fault: 'lock-request', point: plan.point }, program(), { 'wait A end': end }),
  ).toBe(result);
});
