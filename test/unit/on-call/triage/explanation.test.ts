import { expect, test } from 'vitest';
import { known, unknown } from '../../../../src/base/domain/known.ts';
import { diagnose } from '../../../../src/locks/model/diagnosis.ts';
import type { LockJob } from '../../../../src/locks/model/job.ts';
import type { LockSnapshot } from '../../../../src/locks/model/lock.ts';
import { parseText } from '../../../../src/base/domain/text.ts';
import { neverAborted } from '../../../../src/base/domain/waiting.ts';
import { explanationOf } from '../../../../src/on-call/triage/explanation.ts';
import type { Subject } from '../../../../src/on-call/triage/observe.ts';
import { markerRows, markerSubject } from '../../../../src/on-call/triage/marker-rows.ts';
import { ranked } from '../../../../src/on-call/triage/ranking.ts';
import { Triage } from '../../../../src/on-call/triage/triage.ts';
import { diagnosisOf } from '../../../../src/on-call/triage/verdict.ts';
import type { Backend } from '../../../../src/locks/backend.ts';
import { MarkerFamilies } from '../../../../src/locks/markers.ts';
import { lockOf, type LockFacts } from '../../../helpers/looks.ts';

const endless = { ttlMs: 'never', state: 'no-ttl' } as const;
const queued: LockJob = { framework: 'Sidekiq', state: 'queued' };
const polled = { kind: 'unknown', reason: '', demand: { seen: 'requests' } } as const;

function subject(facts: LockFacts, job?: LockJob, more: Partial<LockSnapshot> = {}): Subject {
  const lock = diagnose({ ...lockOf(facts), ...more });
  return { lock, job, target: 0, readAtMs: 0, undecided: undefined };
}

test.each([
  ['a live job and no TTL', subject(endless, queued), 'live-job'],
  ['a live job and waiters', subject({ ...endless, waiters: 1 }, queued), undefined],
  ['no TTL', subject(endless), undefined],
  ['a short TTL', subject({ ttlMs: 50_000 }), 'expires-soon'],
  ['a short TTL and a poller', subject({}, undefined, { waiters: polled }), undefined],
  ['a long TTL', subject({ ttlMs: 600_000 }), undefined],
  ['a renewal', subject({ ttlMs: 600_000 }, undefined, { seenRenewal: { agoMs: 9 } }), 'renewed'],
])('the explanation of a lock with %s', (_what, one, explanation) => {
  expect(explanationOf(one)).toBe(explanation);
});

test('a lock whose job has finished leads, however young it is among many with live jobs', async () => {
  const jobs: Readonly<Record<string, LockJob>> = {
    'job:298': { framework: 'Celery', state: 'unknown', reason: 'may run', isMissing: true },
    'job:299': { framework: 'Sidekiq', state: 'finished' },
  };
  const backend: Pick<Backend, 'findJobs' | 'follow'> = {
    findJobs: (locks) => Promise.resolve(locks.map(({ ref }) => jobs[ref.name] ?? queued)),
    follow: { unsupported: 'it has no notifications' },
  };
  const triage = new Triage('off');
  for (let at = 0; at < 300; at += 1) triage.add(lockOf({ name: `job:${at}`, ttlMs: 600_000 }), 0);
  const { subjects, summary } = await triage.finish([backend as Backend], [], neverAborted());
  const rows = ranked(subjects).filter((one) => explanationOf(one) === undefined);
  expect(rows.map((one) => [one.lock.ref.name, diagnosisOf(one)])).toMatchObject([
    ['job:299', { verdict: 'stuck', cause: 'job-ended' }],
    ['job:298', { verdict: 'undecided' }],
  ]);
  expect((summary.explained?.['live-job'] ?? 0) + subjects.length).toBe(300);
});

test.each([true, false])('with mayDropSymptoms %s, no leaked lock is lost', async (mayDrop) => {
  const triage = new Triage('off', { mayDropSymptoms: mayDrop });
  for (let at = 0; at < 5000; at += 1) {
    const bounds = { held: { minMs: 1000 + at } };
    triage.add(diagnose({ ...lockOf({ ...endless, name: `lock:${at}` }), bounds }), 0);
  }
  const { subjects, unranked, summary } = await triage.finish([], [], neverAborted());
  expect(subjects.map(({ lock }) => lock.ref.name)).toContain('lock:4999');
  expect(subjects).toHaveLength(2000);
  expect(mayDrop ? summary.undecided[0]?.count : unranked.length).toBe(3000);
});

test('a polled token stands above unwanted locks, although its family looks like data', () => {
  const families = new MarkerFamilies();
  for (let at = 0; at < 1000; at += 1) {
    const idleMs = at === 7 ? undefined : 60_000;
    families.add({ name: parseText(`event:${at}`), holds: 'owner', ttlMs: 600_000 + at, idleMs });
  }
  const server = { endpoint: '', role: unknown('') };
  const markers = families.candidates().map((marker) => markerSubject(marker, server, 0));
  expect(markerRows(markers).size).toBe(0);
  for (const one of markers.filter(({ lock }) => lock.ref.name === 'event:7'))
    one.lock = { ...one.lock, waiters: polled };
  const order = ranked([subject(endless), ...markerRows(markers).keys()]);
  expect(order.map(({ lock }) => lock.ref.name)).toEqual(['event:7', 'lock:a']);
});

test('each member that is asked for gets a row, and the oldest stands for the rest', () => {
  const families = new MarkerFamilies();
  for (let at = 0; at < 20; at += 1)
    families.add({ name: parseText(`import:${at}`), holds: 'flag', idleMs: 1000 * at });
  const server = { endpoint: '', role: unknown('') };
  const markers = families.candidates().map((marker) => markerSubject(marker, server, 0));
  for (const one of markers.filter(({ lock }) => /:[01]$/.test(lock.ref.name)))
    one.lock = { ...one.lock, waiters: polled };
  const rows = [...markerRows(markers)].map(([{ lock }, similar]) => [lock.ref.name, similar]);
  expect(Object.fromEntries(rows)).toEqual({ 'import:19': 17, 'import:0': 0, 'import:1': 0 });
});

test.each([
  [20_000, 'contended'],
  [600_000, 'stalled-queue'],
])('a queue behind a hold of %i ms is %s', async (heldMs, cause) => {
  const lock = { ...lockOf({ ttlMs: 'session', waiters: 1 }), heldForMs: known(heldMs) };
  const backend: Pick<Backend, 'inspect' | 'follow'> = {
    inspect: () => Promise.resolve({ ...lock, evidence: [], facts: {} }),
    follow: { unsupported: 'it has no notifications' },
  };
  const triage = new Triage(1);
  triage.add(lock, 0);
  const { subjects } = await triage.finish([backend as Backend], [], neverAborted());
  expect(subjects.map(diagnosisOf)).toMatchObject([{ cause, verdict: 'undecided' }]);
});
