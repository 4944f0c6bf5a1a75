/** Faults that cannot be applied, or that do not have their effect. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { fencepost, type Ran } from '../../helpers/fencepost.ts';
import { useLab } from '../../helpers/servers.ts';
import { scenarioFile } from '../../helpers/shipped-scenarios.ts';
import type { RunReport } from '../../../src/chaos/model/run-report.ts';
import { queryRedis } from '../../../src/systems/redis/lab/query.ts';

const shipped = scenarioFile('primary-lost-unreplicated');
let folder: string;

beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'fencepost-inapplicable-'));
});
afterAll(() => {
  rmSync(folder, { recursive: true });
});

function run(...args: readonly string[]): Promise<Ran> {
  return fencepost(['run', ...args, '--out', folder], { XDG_STATE_HOME: join(folder, 'state') });
}

test('lose-primary is not proven if the promoted replica has the lock', async () => {
  const file = join(folder, 'replicated.yaml');
  writeFileSync(file, readFileSync(shipped, 'utf8').replace(/^ {2}- .*hold-replication.*$/gm, ''));
  const ran = await run(file, '--lab');
  expect(ran.code, ran.stdout).toBe(3);
  expect(ran.stdout).toMatch(/fault lose-primary \(A-lose-primary\) is not proven/);
});

test.each([
  ['is proven if replication was held before the release', '- hold-replication: A', true],
  ['is not proven if the release was replicated', '', false],
])('the loss of a release %s', async (_title, hold, isProven) => {
  const file = join(folder, 'lost-release.yaml');
  const steps = `steps:
  - A: acquire
  ${hold}
  - A: release
  - lose-primary: { worker: A, of: release }
  - B: acquire
    expect: { outcome: fail, code: busy }
invariants: [no-false-busy]
expect: { no-false-busy: { verdict: violated, because: the replica never received the release } }
`;
  writeFileSync(file, readFileSync(shipped, 'utf8').replace(/^steps:[^]*/m, steps));
  const { code, stdout } = await run(file, '--lab', '-o', 'json');
  const { cells } = JSON.parse(stdout) as RunReport;
  const loss = cells[0]?.main?.faults.find(({ fault }) => fault === 'lose-primary');
  expect([code, loss?.proven], stdout).toEqual([isProven ? 0 : 3, isProven]);
});

describe('lose-primary on user-managed servers', () => {
  const server = useLab({ system: 'redis', members: 3 });

  test('is refused with a reason before any fault is injected', async () => {
    const ran = await run(shipped, '--target', server.target);
    expect(ran.code, ran.stdout).toBe(2);
    expect(ran.stderr).toContain('chaos: destructive');
    const primary = server.lab.servers.find(({ name }) => name === 'redis')?.port ?? 0;
    expect(await queryRedis(primary, [['INFO', 'replication']])).toContain('connected_slaves:2');
  });
});

test('an unsupported fault is rejected with a reason before the run', async () => {
  const file = scenarioFile('lease-revoked');
  const text = readFileSync(file, 'utf8').replace('protocol: etcd-lease', 'protocol: fenced');
  const other = join(folder, 'other.yaml');
  writeFileSync(other, text);
  const ran = await run(other, '--lab', '--matrix', 'redis');
  expect(ran.stderr).toMatch(/line \d+, revoke-lease: only etcd has leases/);
  expect(ran.code).toBe(2);
  const refused = await run(file, '--target', 'etcd://127.0.0.1:1', '--dry-run');
  expect(refused.stderr).toMatch(
    /revoke-lease: this fault affects live servers: save the target as a context/,
  );
  expect(refused.code).toBe(2);
});
