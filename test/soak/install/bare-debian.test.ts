/** The packed tarball on a bare Debian 12 and 13. Requires root, debootstrap and a network. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from 'vitest';
import { stringify } from 'yaml';
import type { AppReport } from '../../../src/chaos/model/app-report.ts';
import type { RunReport } from '../../../src/chaos/model/run-report.ts';
import { checkout } from '../../e2e/install/sandbox.ts';
import { catalog } from '../../helpers/chaos.ts';
import { noRows } from '../../helpers/own-statements.ts';
import { stdoutOf, useSlimRoot, type SlimRoot } from './slim-root.ts';
import { sampleOf } from '../size.ts';

const releases = [
  { version: 12, name: 'bookworm', movesRedisClock: true },
  { version: 13, name: 'trixie', movesRedisClock: false },
] as const;

const users = [
  ['root', 'root'],
  ['an ordinary user', 'tester'],
] as const;

/** By lock system: built-in scenarios, each with the faults that it must prove. */
const faultScenarios: Readonly<Record<string, Readonly<Record<string, readonly string[]>>>> = {
  redis: {
    'acquire-abandoned': ['lose-request'],
    'clock-set-forward': ['clock-jump'],
    'commit-unknown': ['lose-reply'],
    'connections-killed': ['kill-connections'],
    'dies-after-renewal': ['crash'],
    'full-server-refuses': ['fill-memory'],
    'half-open': ['half-open'],
    'key-evicted': ['evict'],
    'pool-exhausted': ['exhaust-pool'],
    'primary-lost-unreplicated': ['hold-replication', 'lose-primary'],
    'record-removed': ['remove-record'],
    'renewals-late': ['delay'],
    'renewals-starve': ['starve'],
    'replica-lost': ['pause', 'lose-replica'],
    'restarted-empty': ['restart-empty'],
    'restored-from-snapshot': ['keep-data', 'restart-older'],
    'retry-jitter': ['retry-herd'],
    'service-down-degraded': ['cut'],
    'writes-paused': ['pause-writes'],
  },
  'redis-sentinel': {
    'failover-clean': ['failover'],
    'primary-crashes': ['crash-primary'],
    'primary-frozen': ['freeze-primary'],
  },
  'redis-cluster': { 'slot-migrates': ['migrate-slot'] },
  redlock: { 'redlock-server-lost': ['lose-server'], 'redlock-vote-lost': ['lose-vote'] },
  etcd: {
    'leader-changed': ['pause', 'change-leader'],
    'lease-revoked': ['revoke-lease'],
    'quorum-lost': ['lose-quorum'],
  },
  zookeeper: { 'session-expired': ['expire-session'] },
};

/** The faults of `test` that send signals. Its others act in a proxy, or are server faults of `run`. */
const programFaults = ['pause', 'crash', 'stop'];

/** The releases run side by side, but the tests of a release share its chroot. */
const inOrder = { concurrent: false };

/** Only the server's own clock can end this lease: fencepost cannot rewrite `now()` in a function. */
const leaseInFunction = {
  setup: `DROP TABLE IF EXISTS job;
    CREATE TABLE job (id int, done int DEFAULT 0, taken timestamptz);
    INSERT INTO job VALUES (1);
    CREATE OR REPLACE FUNCTION is_old(t timestamptz) RETURNS boolean
      RETURN t < now() - interval '1 hour';`,
  scenario: {
    version: 1,
    name: 'job',
    protocol: 'fenced',
    lock: { name: 'job/1', lease: '2s' },
    faults: ['pause'],
    resource: {
      kind: 'sql',
      setup: 'job.sql',
      work: [
        'UPDATE job SET taken = now() WHERE done = 0 AND (taken IS NULL OR is_old(taken)) RETURNING id',
        'UPDATE job SET done = done + 1 WHERE id = ${id}',
      ],
    },
    invariants: [noRows('once', 'SELECT id FROM job WHERE done > 1')],
  },
};

/** Debian's server and its libraries, without the scripts that create and start a cluster. */
const addSystemPostgres = `cd "$(mktemp -d)" && apt-get update &&
  apt-get --simulate --no-install-recommends install postgresql |
    awk '$1 == "Inst" && $2 !~ /llvm|z3|perl|locales|l10n/ { print $2 }' | xargs apt-get download &&
  for deb in *.deb; do
    dpkg-deb --fsys-tarfile "$deb" | tar -x --keep-directory-symlink -C / || exit
  done`;

/** Runs the command in a new folder. @returns the JSON that it prints */
async function reportOf(debian: SlimRoot, user: string, command: string) {
  const { stdout, stderr, code } = await debian.run(
    user,
    `cd "$(mktemp -d)" && ${command} -o json`,
  );
  if (!stdout.startsWith('{')) throw new Error(`exit code ${code}\n${stdout}${stderr}`);
  return { code, stderr, json: JSON.parse(stdout) as unknown };
}

/** @param prepare a command that runs first, in the same folder */
async function runInLab(debian: SlimRoot, user: string, args: string, prepare = 'true') {
  const command = `${prepare} >&2 && fencepost run ${args} --lab`;
  const { code, stderr, json } = await reportOf(debian, user, command);
  const { cells } = json as RunReport;
  const problems = [stderr, ...cells.flatMap((cell) => cell.problems)].join('\n');
  return { code, cells, problems };
}

function provenFaults(cells: RunReport['cells']): readonly string[] {
  return cells
    .flatMap(({ main }) => main?.faults ?? [])
    .flatMap((one) => (one.proven ? one.fault : []));
}

async function expectMovedDatabaseClock(debian: SlimRoot, user: string): Promise<void> {
  debian.write('job.sql', leaseInFunction.setup);
  const file = debian.write('job.yaml', stringify(leaseInFunction.scenario));
  const { code, cells, problems } = await runInLab(debian, user, file);
  expect(code, problems).toBe(1);
  const pausesMs = cells.flatMap(({ orders }) => orders?.firstViolation?.pauseMs ?? []);
  expect(pausesMs).toEqual([3_600_000]);
}

test('every fault of the catalog has a test here', () => {
  const grouped = Object.values(faultScenarios).flatMap((group) => Object.values(group).flat());
  expect(new Set([...grouped, 'server-clock-jump', 'partition'])).toEqual(
    new Set(catalog.faultNames),
  );
});

describe.concurrent.each(releases)('Debian $version', ({ version, name, movesRedisClock }) => {
  const debian = useSlimRoot(name);

  test('is bare', inOrder, async () => {
    const packages = await stdoutOf(debian.run('root', 'dpkg-query --show'));
    expect(packages).toMatch(new RegExp(`^base-files\\t${version}\\.`, 'm'));
    expect(packages).not.toMatch(/faketime|nss-wrapper|procps|redis|postgres|etcd|python/);
  });

  describe.each(users)('as %s', inOrder, (_, user) => {
    beforeAll(() => debian.install(user), 600_000);

    test('demo: the faulty wallet fails, and its fix passes', async () => {
      const faulty = await runInLab(debian, user, 'wallet.yaml', 'fencepost run init');
      expect(faulty.code, faulty.problems).toBe(1);

      const [file = ''] = ['fixed.yaml', 'setup.sql'].map((one) =>
        debian.write(one, readFileSync(join(checkout, 'scripts/demo', one), 'utf8')),
      );
      const fixed = await runInLab(debian, user, file);
      expect(fixed.code, fixed.problems).toBe(0);
    });

    test('clock: an hour passes in the database', () => expectMovedDatabaseClock(debian, user));

    if (movesRedisClock) {
      test('clock: server-clock-forward ends a lease', async () => {
        const { code, cells, problems } = await runInLab(debian, user, 'server-clock-forward');
        expect(code, problems).toBe(0);
        expect(provenFaults(cells)).toEqual(['server-clock-jump']);
      });
    } else {
      test('clock: server-clock-forward is refused', async () => {
        const { code, cells, problems } = await runInLab(debian, user, 'server-clock-forward');
        expect(code, problems).toBe(4);
        expect(cells).toMatchObject([
          { outcome: 'unreachable', errorCode: 'lab-clock-unsupported' },
        ]);
        expect(problems).toMatch(/jemalloc.*FENCEPOST_LAB_REDIS/);
      });
    }
  });

  describe('faults', inOrder, () => {
    beforeAll(() => debian.install('tester'), 600_000);

    // The releases take turns at the lock systems, and the newest has Redis.
    test.each(sampleOf(Object.entries(faultScenarios), releases.length, 13 - version))(
      'on %s take effect',
      async (system, scenarios) => {
        const args = `${Object.keys(scenarios).join(' ')} --matrix ${system} --no-controls`;
        const { cells, problems } = await runInLab(debian, 'tester', args);
        const unproven = Object.entries(scenarios).flatMap(([scenario, faults]) => {
          const proven = provenFaults(cells.filter((cell) => cell.scenario === scenario));
          return faults.filter((fault) => !proven.includes(fault));
        });
        expect(unproven, problems).toEqual([]);
      },
    );

    test('of a program take effect', async () => {
      const file = '~/.local/lib/node_modules/fencepost/scenarios/apps/interest-job/fixed.yaml';
      const options = `--lab --fault ${programFaults.join()} --max-points 1 --max-pairs 0`;
      const { stderr, json } = await reportOf(
        debian,
        'tester',
        `fencepost test ${file} ${options}`,
      );
      const proven = (json as AppReport).trials.filter(
        ({ outcome, evidence }) =>
          outcome === 'passed' && evidence.length > 0 && evidence.every(({ holds }) => holds),
      );
      expect(new Set(proven.map(({ fault }) => fault)), stderr).toEqual(new Set(programFaults));
    });

    test('of the network are refused', async () => {
      const result = await debian.run('tester', 'fencepost run split-brain --lab --matrix etcd');
      expect(result.code, result.stderr).toBe(2);
      expect(result.stderr).toMatch(/partition.*--compose/);
    });
  });

  // This comes last, because the system is no longer bare after it.
  test("a user ID without a name runs the system's PostgreSQL", inOrder, async () => {
    await debian.install('root');
    await stdoutOf(debian.run('root', addSystemPostgres));
    await expectMovedDatabaseClock(debian, '4711');
    const unpacked = await stdoutOf(
      debian.run('4711', 'ls /tmp/fencepost-home-4711/.cache/fencepost/servers/*'),
    );
    expect(unpacked.split('\n')).toEqual(['libfaketime', 'libnss-wrapper', 'redis']);
  });
});
