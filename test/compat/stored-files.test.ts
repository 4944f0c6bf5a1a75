/** Files that a release wrote or accepted are still read in full. */
import { readdirSync } from 'node:fs';
import { afterAll, expect, test } from 'vitest';
import { Workspace } from './workspace.ts';

const workspace = new Workspace();
afterAll(() => workspace.close());

const known = (value: unknown) => ({ kind: 'known', value });
const including = (...items: object[]): unknown =>
  expect.arrayContaining(items.map((item): unknown => expect.objectContaining(item)));
const released = {
  outcome: 'released',
  reason: 'maintenance',
  user: 'operator',
  host: 'host.example',
};

test.each<readonly [string, number, object]>([
  [
    'context ls --config contexts.yaml',
    0,
    {
      contexts: including(
        {
          name: 'prod-redis',
          target: 'redis://inspector@192.0.2.4:6379/0',
          current: true,
          production: true,
          lockNames: [{ resources: 'order/*', lock: 'lock:{sha256:32}' }],
          ownerLinks: [{ name: 'log', template: 'https://logs.example/?q={host}' }],
        },
        { name: 'prod-etcd', target: 'etcd://192.0.2.7:2379,192.0.2.8:2379,192.0.2.9:2379' },
      ),
    },
  ],
  [
    'context ls --config added-context.yaml',
    0,
    {
      contexts: [
        {
          name: 'prod',
          target: 'redis://inspector@192.0.2.4:6379',
          production: true,
          chaosAllowed: true,
          patterns: ['jobs:*'],
          release: { username: 'releaser' },
        },
      ],
    },
  ],
  [
    'conventions --conventions conventions.yaml',
    0,
    {
      conventions: including(
        { convention: 'acme-job' },
        { convention: 'acme-leader' },
        { convention: 'acme-zk' },
      ),
    },
  ],
  [
    'log --audit-log release-log.jsonl',
    0,
    {
      releases: [
        {
          ...released,
          at: '2026-12-25T00:20:08.386Z',
          lock: 'lock:stuck',
          owners: ['9f31c0aa55e2417d'],
          expect: 'r1.a4a3ac2d',
          overrides: { 'no-renewal': 'owner-was-stopped', 'owner-connection': 'owner-was-stopped' },
        },
      ],
    },
  ],
  [
    'log --audit-log sql-release-log.jsonl',
    0,
    {
      releases: [
        {
          ...released,
          place: '2026-12-27#2',
          lock: '1',
          owners: ['worker-1'],
          expect: 's1.4ffd55edbdab',
        },
      ],
    },
  ],
  [
    'log --audit-log job-release-log.jsonl',
    0,
    {
      releases: [
        {
          ...released,
          place: '2027-01-05#2',
          lock: 'acme:shop:unique:import',
          fence: { kind: 'none' },
        },
      ],
    },
  ],
  [
    'log --audit-log undo-release-log.jsonl',
    0,
    {
      releases: [
        {
          ...released,
          user: 'root',
          place: '2027-01-10#2',
          lock: 'lock:nightly',
          owners: ['9f31c0aa55e2417d'],
          expect: 'r1.c6cd3ee9',
        },
      ],
    },
  ],
  ['log --verify --audit-log undo-release-log.jsonl', 0, { verdict: 'whole', lines: 2 }],
  ['log --verify --audit-log release-log.jsonl', 0, { verdict: 'whole', lines: 2 }],
  ['log --verify --audit-log job-release-log.jsonl', 0, { verdict: 'whole', lines: 2 }],
  [
    'history job --recording recording.jsonl',
    0,
    {
      total: 2,
      records: including(
        {
          owner: known('6e1c2d34-0a1b-4c5d-8e9f-a0b1c2d3e4f5:1'),
          fence: { kind: 'token', token: '7', source: 'record' },
        },
        {
          owner: known('6e1c2d34-0a1b-4c5d-8e9f-a0b1c2d3e4f5:2'),
          fence: { kind: 'token', token: '3', source: 'record' },
        },
      ),
      recording: {
        from: '2026-12-25T00:19:12.269Z',
        to: '2026-12-25T00:19:21.050Z',
        damagedLines: 0,
        anomalies: [{ kind: 'fence-fell', oldFence: '7', fence: '3' }],
      },
    },
  ],
  [
    'history lock:nightly --recording holders.jsonl',
    0,
    {
      total: 2,
      records: including(
        { owner: known('7a02be10c4d14f6b') },
        { owner: known('9f31c0aa55e2417d') },
        { heldForMs: known(1503) },
        { heldForMs: known(1505) },
      ),
      recording: { recorders: 2, damagedLines: 0 },
    },
  ],
  [
    'history lock:nightly --recording summarized.jsonl',
    0,
    {
      total: 2,
      records: including(
        { owner: known('7a02be10c4d14f6b') },
        { owner: known('9f31c0aa55e2417d') },
      ),
      recording: {
        from: '2027-01-10T09:41:01.088Z',
        to: '2027-01-10T09:41:13.055Z',
        damagedLines: 0,
      },
    },
  ],
  ['check runs/built-in', 0, { histories: [{ events: 45, verdict: 'held' }] }],
  [
    'check history.jsonl',
    1,
    {
      histories: [
        {
          events: 8,
          verdict: 'violated',
          results: including({ invariant: 'no-stale-write-accepted', verdict: 'violated' }),
        },
      ],
    },
  ],
  [
    'history rebuild --events history.jsonl',
    0,
    {
      startedAt: '2026-12-02T03:10:00.000Z',
      overlaps: [{ fromNs: 2_105_000_000, toNs: 2_310_000_000 }],
    },
  ],
  ['checklist initial-checklist.yaml', 3, { service: 'orders', verdict: 'unanswered' }],
  ['checklist mailer-checklist.yaml', 3, { service: 'mailer', verdict: 'unanswered' }],
  [
    'checklist checklist.yaml --audit plain-audit.json',
    1,
    { servers: ["the lab's redis (Redis 7.0.15)"] },
  ],
  ['checklist checklist.yaml --audit audit-without-locks.json', 1, { isAuditWithoutLocks: true }],
])('%s', async (command, code, expected) => {
  expect(await workspace.json(command, code)).toMatchObject(expected);
});

interface CaptureLine {
  readonly takenAt?: string;
  readonly lock?: Readonly<Record<string, unknown>> & { readonly ref: { readonly name: string } };
}

test.each(readdirSync(workspace.folder).filter((name) => name.endsWith('capture.jsonl')))(
  '%s has each of its locks',
  async (file) => {
    const lines = workspace
      .read(file)
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as CaptureLine);
    const stored = lines.flatMap(({ lock }) => lock ?? []);
    const { capture, locks } = await workspace.json<{ capture: object; locks: { name: string }[] }>(
      `ls --from ${file}`,
    );
    expect(capture).toMatchObject({ takenAt: lines[0]?.takenAt });
    expect(stored).not.toEqual([]);
    expect(locks).toHaveLength(stored.length);
    for (const { ref, state, recognition, holders, lease, fence, heldForMs } of stored)
      expect(locks.find(({ name }) => name === ref.name)).toMatchObject({
        state,
        recognition,
        holders,
        lease,
        fence,
        heldForMs,
      });
  },
);

test('each scenario of 0.1.0 has a cell', async () => {
  const { cells } = await workspace.json<{ cells: { scenario: string }[] }>(
    'run scenarios --lab --matrix redis,redis-sentinel,redis-cluster,redlock,etcd,zookeeper --dry-run',
  );
  expect(new Set(cells.map(({ scenario }) => `${scenario}.yaml`))).toEqual(
    new Set(readdirSync(`${workspace.folder}/scenarios`)),
  );
});

test('a checklist is answered by a saved audit, a saved run and signatures', async () => {
  const { points } = await workspace.json<{ points: { id: string; state: string }[] }>(
    'checklist checklist.yaml --audit audit.json --runs runs',
    1,
  );
  expect(Object.fromEntries(points.map(({ id, state }) => [id, state]))).toMatchObject({
    owner: 'answered',
    isolation: 'answered',
    writers: 'answered',
    alternatives: 'failed',
  });
});
