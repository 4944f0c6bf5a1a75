import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import type { RecordedGrant, RecordedRequest } from '../../../src/app-test/record/trial.ts';
import { explain } from '../../../src/app-test/explain/explain.ts';
import { fixes } from '../../../src/app-test/explain/fixes.ts';
import { leaseViolations } from '../../../src/app-test/verdict/lock-invariants.ts';
import type { PausePoint } from '../../../src/chaos/model/app-report.ts';
import { request, trialFacts } from './fake-executor.ts';

const sessionLock = (action: 'try' | 'wait' | 'release') =>
  ({
    sessionLock: { action, endsWithTransaction: false },
    apparentLock: action === 'release' ? 'release' : 'use',
  }) as const;

const withoutData = { sql: undefined, objects: [], usesNoData: true } as const;

/**
 * Builds a record from steps such as `A acquire x, A read, B write, B release`. `update` is a write
 * that waits for `commit`.
 */
function recordOf(steps: string, oneProcess = false) {
  const requests: RecordedRequest[] = [];
  const grants: RecordedGrant[] = [];
  const begun = new Map<string, number>();
  for (const [index, step] of steps.split(', ').entries()) {
    const [who, verb = '', name = 'x'] = step.split(' ');
    const [instance, atMs] = [who === 'A' ? 'A' : 'B', index + 1] as const;
    const add = (text: string, more: Partial<RecordedRequest> = {}) =>
      requests.push(request(text, { instance, atMs, snapshotMs: begun.get(instance), ...more }));
    const attempt = { role: 'lock', channel: 'lock', committedMs: undefined } as const;
    const end = (how: RecordedGrant['end']) =>
      Object.assign(grants.findLast((one) => one.instance === instance) ?? {}, {
        toMs: atMs,
        end: how,
      });
    const verbs: Record<string, () => unknown> = {
      acquire: () => grants.push({ instance, name, fromMs: atMs, leaseMs: 3000 }),
      release: () => end('released'),
      expire: () => end('expired'),
      busy: () => add('SET', { ...attempt, busyLock: name }),
      error: () =>
        add('SET', { ...attempt, reply: { text: '', status: 'rejected', injected: true } }),
      snapshot: () => [begun.set(instance, atMs), add('SELECT', { objects: ['settings'] })],
      read: () => add('SELECT'),
      write: () => add('UPDATE'),
      insert: () =>
        add('INSERT', {
          writes: true,
          committedMs: atMs,
          sql: { verbs: ['insert'], control: undefined, changesSchema: false },
          anyPoint: { id: name } as PausePoint,
        }),
      count: () => add('PUBSUB', { ...withoutData, writes: false, committedMs: undefined }),
      publish: () => add('PUBLISH', { ...withoutData, writes: true, committedMs: atMs }),
      update: () => add('UPDATE', { committedMs: undefined }),
      commit: () => {
        for (const one of requests.filter((own) => own.instance === instance && own.writes))
          Object.assign(one, { committedMs: one.committedMs ?? atMs });
        add('COMMIT', { role: 'transaction', writes: false });
      },
      check: () => add('SELECT held FROM job_lock', { apparentLock: 'use' }),
      lock: () =>
        add('BEGIN; CALL pg_advisory_lock(?)', { ...sessionLock('wait'), values: name.length }),
      try: () => add('CALL GET_LOCK(?)', { ...sessionLock('try'), connection: Number(name) }),
      unlock: () => add('CALL pg_advisory_unlock(?)', sessionLock('release')),
    };
    verbs[verb]?.();
  }
  const violations = [{ invariant: 'sum', kind: 'sql', detail: '' } as const];
  return { ...trialFacts({ requests, grants, oneProcess }), violations };
}

const wholeB = 'B acquire, B read, B write, B release';
const commitsLate = `A acquire, A read, A update, A release, B acquire, B read, A commit, B update, B release, B commit`;

test.each([
  ['commit-after-release', commitsLate],
  [
    'commit-after-release',
    commitsLate.replaceAll('acquire', 'lock').replaceAll('release', 'unlock'),
  ],
  ['read-before-acquire', `A read, ${wholeB}, A acquire, A write, A release`],
  ['read-before-acquire', `A snapshot, ${wholeB}, A acquire, A read, A write, A release`],
  ['read-before-acquire', `A acquire, A read, A release, ${wholeB}, A acquire, A write`],
  ['ignored-failed-acquire', 'A acquire, A read, B busy, B read, B write, A write, A release'],
  [
    'different-locks',
    'A acquire, A read, B busy, B acquire y, B read, B write, A write, A release',
  ],
  ['continued-after-error', `A error, A read, ${wholeB}, A write`],
  ['no-lock', 'A acquire, A read, B read, B write, A write, A release'],
  ['no-lock', 'A read, B read, B write, A write'],
  [
    'commit-after-release',
    `A acquire, A snapshot, A read, A release, ${wholeB}, A update, A commit`,
  ],
  ['write-outside-lock', `A acquire, A read, A release, ${wholeB}, A write`],
  ['different-locks', `A acquire y, A read, ${wholeB}, A write, A release`],
  ['acquire-not-atomic', `A acquire, A read, ${wholeB}, A write, A release`],
  ['acquire-not-atomic', 'A check, B check, B lock, A lock'],
  [undefined, 'A check, B check, B lock, B unlock, A lock'],
  ['write-after-lease', `A acquire, A read, A expire, ${wholeB}, A write`],
  ['write-after-lease', `A acquire, A read, A expire, ${wholeB}, A acquire, A write, A release`],
  ['read-before-acquire', `A acquire, A expire, A read, ${wholeB}, A acquire, A write, A release`],
  ['different-locks', 'A lock, A read, B lock longer, B read, B write, B unlock, A write'],
  ['ignored-failed-acquire', 'A try 1, A read, B try 2, B read, B write, A write'],
  ['not-excluded', 'A lock, A read, B lock, B read, B write, B unlock, A write, A unlock'],
  [undefined, 'A count, B count, B publish, A publish'],
  [undefined, 'A acquire, A count, A release, B acquire, B publish, B release, A count'],
  ['write-after-lease', 'A acquire, A read, A expire, B acquire, B write, B release, A publish'],
  [undefined, `A acquire, A read, A write, A release, ${wholeB}`],
  [undefined, `A acquire, A read, A write, A expire, ${wholeB}`],
])('%s: %s', (code, steps) => {
  expect(explain(recordOf(steps)).violations[0]?.cause?.code).toBe(code);
});

test('of two writes without a read, the cause names the one that the other did not wait for', () => {
  const steps =
    'A acquire, A update, A release, B acquire, B update, B release, B commit, A commit';
  expect(explain(recordOf(steps)).violations[0]?.cause?.text).toContain('A released x');
});

test('a check before the lock is not the cause if the data is read again under it', () => {
  const { violations } = explain(recordOf(`A read, B read, ${commitsLate}`));
  expect(violations[0]?.cause?.code).toBe('commit-after-release');
});

test.each(['A acquire, A read, B busy', 'A try 1, A read, B try 1'])(
  'a second request to a process shares the owner: %s',
  (steps) => {
    const record = recordOf(`${steps}, B read, B write, A write`, true);
    expect(explain(record).violations[0]?.cause?.code).toBe('shared-owner');
  },
);

test('the schedule marks both halves of a duplicate INSERT, and no other INSERT', () => {
  const record = recordOf('A insert x, A insert log, B insert x, B insert log');
  const violation = { invariant: 'once', kind: 'at-most-once', detail: '' } as const;
  const { steps } = explain({ ...record, violations: [{ ...violation, requestsMs: [3] }] });
  const marked = steps.filter(({ conflict }) => conflict);
  expect(marked.map(({ instance, point }) => `${instance} ${point}`)).toEqual(['A x', 'B x']);
});

test('the schedule marks the conflict, includes reads before the grant, and folds the rest', () => {
  const steps = `A read, B acquire, B read, B read, B read, B write, B release, A acquire, A write`;
  expect(
    explain(recordOf(steps)).steps.map((step) => ({ ...step, point: undefined, event: undefined })),
  ).toEqual([
    { instance: 'A', text: 'db: SELECT', conflict: true },
    { instance: 'B', text: 'acquired x' },
    { instance: 'B', text: 'sent 3 other requests', folded: 3 },
    { instance: 'B', text: 'db: UPDATE', conflict: true },
    { instance: 'B', text: 'released x' },
    { instance: 'A', text: 'acquired x', conflict: true },
    { instance: 'A', text: 'db: UPDATE', conflict: true },
  ]);
});

test.each([
  [undefined, 0],
  [3000, 0],
  [2000, 1],
])('with a maxLease of %s ms, a lease of 3 s gives %i violations', (maxLeaseMs, count) => {
  expect(leaseViolations({ ...recordOf('A acquire'), maxLeaseMs })).toHaveLength(count);
});

test('every cause has a section on the page about fixes', () => {
  const page = readFileSync(
    new URL('../../../docs/reference/fixing-violations.md', import.meta.url),
    'utf8',
  );
  const anchors = [...page.matchAll(/^#+ (.*)$/gm)].map(([, title = '']) =>
    title.toLowerCase().replaceAll(' ', '-'),
  );
  expect(Object.values(fixes).filter(([section]) => !anchors.includes(section))).toEqual([]);
});

test('an anomaly does not list a server as a table', () => {
  const record = recordOf('A read, B read, B write, A write');
  const sql = { control: undefined, changesSchema: false, verbs: [] };
  const requests = record.requests.map((one) => (one.writes ? { ...one, sql, objects: [] } : one));
  const { anomaly } = explain({ ...record, requests }).violations[0] ?? {};
  expect(anomaly?.objects).toEqual(record.requests[0]?.objects);
});

test('marks a plain DEL of the lock of another, although it counts from when it was sent', () => {
  const removal = request('DEL lock', { instance: 'B', role: 'lock', atMs: 2, repliedMs: 3 });
  const cause = { code: 'unchecked-release', text: '' } as const;
  const violation = {
    invariant: 'no-foreign-release',
    kind: 'lock',
    detail: '',
    atMs: 3,
    cause,
  } as const;
  const { steps } = explain({
    ...recordOf('A acquire'),
    requests: [removal],
    violations: [violation],
  });
  expect(steps.filter(({ conflict }) => conflict).map(({ instance }) => instance)).toEqual([
    'A',
    'B',
  ]);
});

test.each([
  ['a read of a table', {}],
  ['a script that only reads', { writes: true, effect: 'wrote-nothing', sql: undefined }],
  ['a late round of a loop', { anyPoint: { id: 'late', occurrence: 80 } as PausePoint }],
] as const)('marks the read and both writes of a stale write after %s', (_, change) => {
  const record = recordOf(`A acquire, A read, A expire, ${wholeB}, A write`);
  const requests = record.requests.map((one) =>
    one.writes && !('anyPoint' in change) ? one : { ...one, ...change },
  );
  const { violations, steps } = explain({ ...record, requests });
  expect(violations[0]?.cause?.code).toBe('write-after-lease');
  const marked = steps.filter(({ conflict }) => conflict);
  expect(marked.map(({ instance, text }) => `${instance} ${text}`)).toEqual([
    'A db: SELECT',
    'B db: UPDATE',
    'A db: UPDATE',
  ]);
});
