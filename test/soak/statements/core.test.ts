/** `run core` in the lab of each system, with the default work and with a file. */
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import type { RunReport } from '../../../src/chaos/model/run-report.ts';
import { scratchFolder } from '../../helpers/app-harness.ts';
import { coreRows } from '../../helpers/core-table.ts';
import { fencepost } from '../../helpers/fencepost.ts';
import {
  noRows,
  runStatements,
  tokenAtRead,
  useStatementFiles,
  works,
} from '../../helpers/own-statements.ts';
import { sampleOf } from '../size.ts';

const fileOf = useStatementFiles();
const kinds = ['redis', 'redis-sentinel', 'redis-cluster', 'etcd', 'zookeeper'];
const held = 'held, held, held';
const lost = 'held, held, violated *';

function tableOf(report: RunReport): readonly (readonly [string, string])[] {
  return coreRows(report).map(([invariant = '', ...results]) => [invariant, results.join(', ')]);
}

test.each(kinds)('the default work on %s', async (kind) => {
  const out = scratchFolder();
  const { code, stdout } = await fencepost([
    'run',
    'core',
    '--lab',
    '--matrix',
    kind,
    '--out',
    out,
  ]);
  expect(code, stdout).toBe(0);
  const report = JSON.parse(readFileSync(join(out, 'latest/run.json'), 'utf8')) as RunReport;
  const onRedis = (text: string): string => (kind.startsWith('redis') ? text : held);
  expect(tableOf(report)).toEqual([
    ['order-closed-once', held],
    ['mutual-exclusion:service', onRedis(lost)],
    ['mutual-exclusion:effect', onRedis(lost)],
    ['fence-strictly-grows', onRedis(lost)],
    ['no-stale-write-accepted', onRedis('held, held, -')],
    ['no-foreign-release', held],
    ['no-foreign-renewal', held],
    ['takeover', onRedis('held, held, -')],
    ['progress', held],
  ]);
  expect(stdout.includes('violated only mutual-exclusion:service.')).toBe(kind.startsWith('redis'));

  // The replica goes down while A holds the lock, and returns after B has worked.
  const { steps = [], faults = [] } = report.cells[1]?.main ?? {};
  const atMs = (id: string): number => steps.find((step) => step.id === id)?.atMs ?? NaN;
  const loss = faults.find(({ fault }) => fault === 'lose-replica');
  expect(loss?.beganAtMs).toBeGreaterThanOrEqual(atMs('A-acquire'));
  expect(loss?.endedAtMs).toBeGreaterThan(atMs('A-go'));
});

test.each(sampleOf(kinds, 2, 1))("a wallet with the lock's token on %s", async (kind) => {
  const file = fileOf({ work: tokenAtRead('postgres'), faults: ['crash'], maxPause: '0s' });
  const report = await runStatements(file, 'core', '--matrix', kind);
  const isRedis = kind.startsWith('redis');
  expect(tableOf(report)).toEqual([
    ['balance', isRedis ? 'held, held, VIOLATED' : held],
    ['stock', held],
    ['mutual-exclusion:service', isRedis ? lost : held],
    ['fence-strictly-grows', isRedis ? lost : held],
    ['no-foreign-release', held],
    ['takeover', isRedis ? 'held, held, -' : held],
  ]);
  expect(report.exitCode).toBe(isRedis ? 1 : 0);
});

test('the wallet passes with tokens from the database, and its plan runs again', async () => {
  const file = fileOf({
    work: tokenAtRead('postgres'),
    protocol: 'unfenced',
    lock: { name: 'wallet/1', lease: '2s', fence: 'resource' },
    faults: ['pause'],
    maxPause: '0s',
  });
  const report = await runStatements(file, 'core');
  expect(Object.fromEntries(tableOf(report))).toMatchObject({
    balance: held,
    'mutual-exclusion:service': lost,
    'fence-strictly-grows': held,
  });
  expect(report.exitCode).toBe(0);
  const plan = join(dirname(file), 'runs/latest/plan.json');
  const again = await fencepost(['run', '--plan', plan, '--lab', '--dry-run', '-o', 'json']);
  expect(JSON.parse(again.stdout)).toMatchObject({ hash: report.planHash, isCore: true });
});

test('a property of the lock that the file lists must hold, and its own name hides a built-in one', async () => {
  const file = fileOf({
    work: works.rowLock,
    protocol: 'unfenced',
    faults: ['pause'],
    maxPause: '0s',
    invariants: [
      'mutual-exclusion:service',
      noRows(
        'takeover',
        'SELECT 1 FROM wallet WHERE balance <> (SELECT count(*) * 10 FROM credit)',
      ),
    ],
  });
  const report = await runStatements(file, 'core');
  expect(tableOf(report)).toEqual([
    ['takeover', held],
    ['mutual-exclusion:service', 'held, held, VIOLATED'],
    ['no-foreign-release', held],
  ]);
  expect(report.exitCode).toBe(1);
});

test('a violation under another fault of the file still fails the run', async () => {
  const file = fileOf({ work: works.twoTransactions, protocol: 'none', maxPause: '0s' });
  const { exitCode } = await runStatements(file, 'core');
  const { stdout } = await fencepost(['report', join(dirname(file), 'runs/latest')]);
  expect(exitCode).toBe(1);
  expect(stdout).toMatch(/^stock +held +not applicable +not applicable\b/m);
  expect(stdout).toMatch(/^invariant .* crash$(?:\n.+)*?\nstock .* VIOLATED$/m);
});
