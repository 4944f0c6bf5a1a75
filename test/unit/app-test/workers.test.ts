import { describe, expect, it } from 'vitest';
import { backgroundSignatures } from '../../../src/app-test/baseline/points.ts';
import { whyNotRepeat } from '../../../src/app-test/sweep/confirmations.ts';
import type { RecordedViolation, TrialRecord } from '../../../src/app-test/record/trial.ts';
import { TakeoverTimes } from '../../../src/app-test/engine/takeover.ts';
import { wasAlreadySent } from '../../../src/app-test/explain/already-sent.ts';
import { hasCovered, routineOf } from '../../../src/app-test/instance/routine.ts';
import { Trace } from '../../../src/app-test/traffic/trace.ts';
import { limitByRank, priority } from '../../../src/app-test/strategies/points.ts';
import {
  suggestClaim,
  suggestConvention,
} from '../../../src/systems/sql/app/suggest-convention.ts';
import { play, point, request, underLock } from './fake-executor.ts';
import { partial } from '../../helpers/partial.ts';

/** One request every 100 ms. GET is a read, and RENEW a renewal. */
function run(texts: string) {
  const trace = new Trace();
  const exchanges = texts.split(' ').map((text, index) => ({
    ...trace.add('A', 'lock', { text, effect: text === 'GET' ? 'read' : 'write' }, true),
    ...{ arrivedMs: index * 100, sentMs: index * 100 },
    ...(text === 'RENEW' && ({ lockEffect: 'renew' } as const)),
  }));
  const textsOf = (signatures: Iterable<string>) =>
    [...signatures].map(
      (one) => exchanges.find(({ signature }) => signature === one)?.request.text,
    );
  return { trace, exchanges, textsOf };
}

describe('the routine of a leader', () => {
  const loop = (body: string, times: number) => Array(times).fill(body).join(' ');
  const { exchanges, textsOf } = run(
    `BEAT BEAT BEAT BEAT JOB ${loop(`${loop('GET DEBIT DEBIT CREDIT', 3)} RENEW`, 4)}`,
  );
  const routine = routineOf(exchanges, 0);

  it('separates the start from what recurs, and stops only before a whole group', () => {
    expect(textsOf(routine.once)).toEqual(['BEAT', 'JOB']);
    expect(textsOf(routine.recurring)).toEqual(['DEBIT', 'CREDIT', 'RENEW']);
    expect(textsOf(routine.boundaries)).toEqual(['GET']);
    expect(routine.periodMs).toBe(1700);
  });

  it.each([
    [`JOB ${loop('GET RENEW', 7)}`, ['GET']],
    [loop('GET DEBIT', 7), []],
    [`JOB ${loop('GET', 7)}`, []],
  ])('takes only a paced read without work for a poll: %s', (texts, polls) => {
    const leader = run(texts);
    expect(leader.textsOf(routineOf(leader.exchanges, 0).polls)).toEqual(polls);
  });

  it('has the period of its rarest request, also if that only reads, and first comes in a burst', () => {
    const leader = run(`GET GET ${loop('DEBIT', 9)} GET DEBIT`);
    expect(routineOf(leader.exchanges, 0).rarestMs).toBe(1000);
  });

  it('counts a single write of another worker', () => {
    const { trace } = run('BEAT DEBIT CREDIT RENEW');
    expect(hasCovered(routine, trace)).toBe(false);
    expect(hasCovered(routine, trace, [run('JOB').trace])).toBe(true);
  });

  it('is covered only with the renewal, and again after a pause', () => {
    expect(hasCovered(routine, run('BEAT JOB DEBIT CREDIT DEBIT CREDIT').trace)).toBe(false);
    const { trace } = run('BEAT JOB DEBIT CREDIT RENEW');
    expect(hasCovered(routine, trace)).toBe(true);
    trace.restartRepetitions(trace.add('A', 'lock', { text: 'DEBIT', effect: 'write' }, true));
    expect(hasCovered(routine, trace)).toBe(false);
  });
});

it('takes what a worker sends without work for idle, except its requests for the lock', () => {
  const working = run('REGISTER RENEW JOB');
  const idle = backgroundSignatures(run('REGISTER RENEW').exchanges, working.exchanges);
  expect(working.textsOf(idle)).toEqual(['REGISTER']);
});

describe('a takeover', () => {
  const plan = { fault: 'pause', point: point('UPDATE') } as const;

  it('is awaited while B polls for the work', () => {
    const { schedule } = play(plan, undefined, { 'wait B stuck': [{ recovering: true }] });
    expect(schedule.filter((step) => step.startsWith('wait B'))).toEqual([
      'wait B stuck',
      'wait B takeover',
      'wait B stuck',
    ]);
  });

  it('has a limit that the first one sets', () => {
    const [slow, failed] = [new TakeoverTimes(), new TakeoverTimes()];
    expect([slow.limitMs(), slow.limitMs(5000)]).toEqual([180_000, 5000]);
    slow.add(20_000);
    slow.add(undefined);
    failed.add(undefined);
    expect([slow.limitMs(), failed.limitMs()]).toEqual([50_000, 0]);
  });
});

describe('a shortened lease', () => {
  it.each([
    [119_000, Infinity, undefined],
    [120_000, Infinity, 'long-lease'],
    [30_000, 20_000, 'deadline'],
    [undefined, Infinity, 'unknown-lease'],
  ])('of %s ms with %s ms left: %s', (leaseMs, leftMs, reason) => {
    expect(whyNotRepeat(leaseMs, leftMs)).toBe(reason);
  });

  const held = request('INSERT', { arrivedMs: 1, atMs: 20, repliedMs: 20 });
  const later = (text: string, more = {}) => request(text, { atMs: 30, repliedMs: 30, ...more });
  const commit = later('COMMIT', { role: 'transaction', writes: false });

  it.each([
    ['only a read follows', [held, later('SELECT')], {}, true],
    ['a write follows', [held, later('UPDATE')], {}, false],
    ['it was violated before that write', [held, later('UPDATE')], { beforeResume: true }, true],
    ['the commit follows', [{ ...held, committedMs: 30 }, commit], {}, false],
    ['the held request is the duplicate', [held, later('UPDATE')], { requestsMs: [15, 20] }, true],
    [
      'a later request deletes the lock',
      [held, later('DEL', { role: 'lock' })],
      { atMs: 30 },
      false,
    ],
  ])('%s', (_, requests, violation, expected) => {
    const events = [{ atMs: 10, instance: 'A', kind: 'expire', text: 'shortened' }];
    const record = partial<TrialRecord>({ requests, events });
    expect(wasAlreadySent(record, violation as RecordedViolation)).toBe(expected);
  });
});

it('keeps the write rather than the release if there is room for one point', () => {
  expect(limitByRank(underLock, 1, priority)).toEqual([point('UPDATE')]);
});

it.each([
  [
    'UPDATE "app"."tasks" t SET status = ?, started_at = now(), worker_id = ? WHERE t.id = ?',
    '{ table: tasks, columns: { name: id, held: status, acquired: started_at, owner: worker_id }, values: { held: VALUE, free: VALUE }, lease: DURATION }',
  ],
  [
    'INSERT INTO leader(name, holder, expires_at) VALUES (?) ON CONFLICT DO NOTHING',
    '{ table: leader, columns: { name: name, owner: holder, expiry: expires_at } }',
  ],
  ['UPDATE orders SET status = ? WHERE id = ?', undefined],
])('suggests a convention for %s', (statement, convention) => {
  expect(suggestConvention(['SELECT ?', statement])).toBe(convention);
});

it.each([
  ['UPDATE "task" SET "locked_by" = ?, "locked_at" = ? WHERE "id" = ?', true],
  ['UPDATE run SET worker_id = ?, heartbeat_at = now() WHERE id = ?', true],
  ['UPDATE task SET locked_by = ? WHERE id = ?', false],
  ['UPDATE seat SET reserved_by = ?, reserved_until = ? WHERE id = ?', false],
  ['UPDATE trial SET owner_id = ?, expires_at = ? WHERE id = ?', false],
  ['INSERT INTO attempt (worker_id, started_at) VALUES (?, ?)', false],
])('%s claims a row for a worker: %s', (statement, isClaim) => {
  expect(suggestClaim([statement]) !== undefined).toBe(isClaim);
});
