/** Runs every built-in scenario. Each must pass, with its faults proven and its controls failing. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { z } from 'zod';
import type { RunReport } from '../../../src/chaos/model/run-report.ts';
import { pythonWith } from '../../contract/locks/real-clients/python.ts';
import { limitConcurrency } from '../../helpers/concurrent-suites.ts';
import { fencepost } from '../../helpers/fencepost.ts';
import { repetitions } from './repetitions.ts';

const replicated = ['redis', 'redis-sentinel', 'redis-cluster'];

/** The columns of the matrix for each scenario. The others run on the first that they support. The group `live` has each server fault on each topology. */
const columnsOf: Readonly<Record<string, readonly string[]>> = {
  'paused-holder-resumes': [
    ...replicated,
    'redis-wait-fenced',
    'redis-cluster/redis-wait-fenced',
    'redlock',
    'etcd',
    'zookeeper',
    'sql',
    'none',
  ],
  'primary-lost-unreplicated': replicated,
  'fence-lost-with-primary': ['redis-cluster'],
  'fence-survives-primary': ['redis-sentinel'],
  'failover-clean': ['redis-cluster'],
  'primary-crashes': ['redis-cluster'],
  'primary-frozen': ['redis-sentinel'],
  'replica-lost': ['redis-sentinel'],
  'leader-changed': ['etcd'],
  'quorum-lost': ['zookeeper'],
  'batch-half-done': ['redis', 'none'],
  'check-then-delete': ['redis', 'sql'],
  'requests-cut': ['etcd', 'sql'],
  'request-lost': ['etcd'],
  'pool-exhausted': ['etcd'],
  'replies-cut': ['zookeeper'],
  'reply-lost': ['zookeeper'],
  'half-open': ['zookeeper'],
};

/** What the text report must show for `SCENARIO on COLUMN`. */
const evidenceOf: Readonly<Record<string, readonly RegExp[]>> = {
  'clock-set-back on redis': [/fault: clock-jump by 1h way back\n +wall clock off by/],
  'connections-killed on redis': [
    /servers: kill-connections \(1 connections .* before, 0 of them after/,
  ],
  'half-open on zookeeper': [
    /fault: half-open\n +[1-9] of [1-9] connections are open only on the worker's side/,
  ],
  'key-evicted on redis': [/servers: evict \(1 keys evicted, 0 expired/],
  'leader-changed on etcd': [/servers: change-leader \(the leader changed from etcd-\d to etcd-\d/],
  'lease-revoked on etcd': [
    /servers: revoke-lease \(lease [0-9a-f]+: TTL \d+ ms before, none after/,
  ],
  'pool-exhausted on etcd': [
    /fault: exhaust-pool\n +the worker started [1-9]\d* requests .* sent 0 bytes/,
  ],
  'primary-crashes on redis-cluster': [/servers: crash-primary/],
  'quorum-lost on zookeeper': [/servers: lose-quorum .*reports no leader for 1000ms/],
  'record-removed on redis': [/servers: remove-record \(DEL answered 1 with \d+ ms left/],
  'redlock-clock-forward on redlock': [/servers: server-clock-jump .*server 3 \(TIME advanced by/],
  'renewals-late on redis': [
    /fault: delay by 4000ms way to-server\n +to-server: [1-9]\d* bytes delayed/,
  ],
  'renewals-starve on redis': [/fault: starve\n +none for 200 ms, state [RS]/],
  'replies-cut on zookeeper': [
    /fault: cut way .*\n.*to-worker: 0 bytes forwarded, [1-9]\d* dropped/,
  ],
  'reply-lost on zookeeper': [/tried to acquire \S+ \(outcome unknown[^]* confirmed \S+$/m],
  'request-lost on etcd': [/tried to release \S+ \(outcome unknown/],
  'requests-cut on etcd': [/fault: cut way .*\n.*to-server: 0 bytes forwarded, [1-9]\d* dropped/],
  'restarted-empty on redis': [/servers: restart-empty \(run id is new/],
  'retry-herd on redis': [
    /servers: retry-herd .*12 clients: [1-9]\d* attempts refused and [1-9]\d* granted/,
  ],
  'server-clock-forward on redis': [/servers: server-clock-jump .*TIME advanced by 6\d{4} ms/],
  'session-expired on zookeeper': [/servers: expire-session \(session 0x[0-9a-f]+ is expired/],
  'writes-paused on redis': [/servers: pause-writes .*answered after 3\d{3} ms/],
  'primary-lost-unreplicated on redis': [
    /servers: hold-replication .* sends its writes to 0 of 2 replicas/,
    /servers: lose-primary .*replica-1 was promoted .* does not have the lock/,
    /^ {2}mutual-exclusion:service +violated, as expected/m,
    /mutual-exclusion:service is expected to be violated: the promoted replica never received the grant/,
  ],
};

/** The verdict of `last-update-kept` after a pause of over 5 s with a lease of 2 s. */
const lastUpdate = { 'lost-update': 'violated', 'lost-update-refused': 'held' };

const listed = await fencepost(['run', '--list', '-o', 'json']);
const { scenarios } = z
  .object({ scenarios: z.array(z.object({ name: z.string(), lab: z.array(z.string()) })) })
  .parse(JSON.parse(listed.stdout));
const cases = scenarios
  .filter(({ name }) => !(name in lastUpdate))
  .flatMap(({ name, lab }) =>
    (columnsOf[name] ?? lab.slice(0, 1)).map((column) => ({
      name,
      column,
      title: `${name} on ${column}`,
    })),
  );

/** A `python3` with the client library that the bundled worker requires. */
const python = pythonWith({ module: 'redis', debian: 'python3-redis', pypi: 'redis' });
const folder = mkdtempSync(join(tmpdir(), 'fencepost-built-in-'));
afterAll(() => {
  rmSync(folder, { recursive: true });
});

async function expectPassed(name: string, ...args: readonly string[]) {
  const out = mkdtempSync(join(folder, 'run-'));
  const { code, stdout, stderr } = await fencepost(
    ['run', name, '--lab', '--repeat', String(repetitions), '--out', out, ...args],
    { XDG_STATE_HOME: out, PATH: [dirname(python), process.env.PATH].join(delimiter) },
  );
  expect(code, stdout + stderr).toBe(0);
  const saved = readFileSync(join(out, 'latest', 'run.json'), 'utf8');
  const { cells } = JSON.parse(saved) as RunReport;
  expect(cells.map(({ outcome }) => outcome)).toEqual(Array(repetitions).fill('passed'));
  // A run that ended because its lock was refused has not shown what the scenario is for.
  expect(cells.flatMap(({ main }) => main?.protection ?? [])).toEqual([]);
  return { stdout, cells };
}

test('the tables of this file name only cases that run', () => {
  expect(scenarios.map(({ name }) => name)).toEqual(expect.arrayContaining(Object.keys(columnsOf)));
  expect(cases.map(({ title }) => title)).toEqual(expect.arrayContaining(Object.keys(evidenceOf)));
});

// A run has up to three executions at once, and repetitions keep all three busy.
limitConcurrency(repetitions === 1 ? 2 : 1);

describe('the built-in scenario', { concurrent: true }, () => {
  for (const { name, column, title } of cases) {
    test(`${title} passes`, async () => {
      const { stdout } = await expectPassed(name, '--matrix', column);
      for (const line of evidenceOf[title] ?? []) expect(stdout).toMatch(line);
    });
  }

  for (const [name, verdict] of Object.entries(lastUpdate)) {
    test(`${name} finds last-update-kept ${verdict} with each seed`, async () => {
      const { cells } = await expectPassed(name, '--vary-seed', '--seed', `${name}-1`);
      expect(new Set(cells.map(({ seed }) => seed)).size).toBe(repetitions);
      for (const { main } of cells) {
        const pause = main?.faults.find(({ fault }) => fault === 'pause');
        expect((pause?.endedAtMs ?? 0) - (pause?.beganAtMs ?? 0)).toBeGreaterThan(5000);
        expect(main?.invariants).toContainEqual(
          expect.objectContaining({ invariant: 'last-update-kept', verdict }),
        );
      }
    });
  }
});
