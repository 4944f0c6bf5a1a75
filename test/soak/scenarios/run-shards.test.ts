import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { ChecklistReport } from '../../../src/release-gate/model/checklist.ts';
import type { RunReport } from '../../../src/chaos/model/run-report.ts';
import { inShell } from '../../helpers/fencepost.ts';

const folder = mkdtempSync(join(tmpdir(), 'fencepost-shards-'));
const fencepost = (args: string) =>
  inShell(`cd '${folder}' && fencepost ${args}`, { XDG_STATE_HOME: join(folder, 'state') });

async function json(args: string, exitCode: number) {
  const { code, stdout, stderr } = await fencepost(`${args} -o json`);
  expect(code, stdout + stderr).toBe(exitCode);
  return JSON.parse(stdout) as RunReport & ChecklistReport;
}

const scenario = `
title: B cannot release the lock of A
version: 1
protocol: redis-set-nx
lock: { name: job, lease: 30s, renew: off }
resource: { kind: orders, accept: any }
workers: [A, B]
steps:
  - B: acquire
  - B: release
  - A: acquire
  - { B: release, expect: { outcome: fail, code: not-owner } }
  - A: release
invariants: [no-foreign-release]
controls: [{ mutate: release-without-owner-check, expect: { no-foreign-release: violated } }]
`;

beforeAll(async () => {
  for (const name of ['a', 'b'])
    writeFileSync(join(folder, `${name}.yaml`), `name: ${name}${scenario}`);
  await json('run a.yaml b.yaml --lab --shard 1/3 --out jobs/1', 0);
  await json('run b.yaml a.yaml --lab --shard 2/3 --out jobs/2', 0);
  expect((await json('run a.yaml b.yaml --lab --shard 3/3 --out jobs/3', 0)).outcome).toBe('empty');
});
afterAll(() => {
  rmSync(folder, { recursive: true });
});

test('downloaded shards are merged, with each scenario once and all timelines', async () => {
  cpSync(join(folder, 'jobs'), join(folder, 'download'), { recursive: true, dereference: true });
  expect((await json('report download', 0)).cells).toMatchObject([
    { scenario: 'a' },
    { scenario: 'b' },
  ]);
  const { code, stdout } = await fencepost('report download/*/* -o html');
  expect(code).toBe(0);
  // The main execution and the control of each scenario.
  expect(stdout.match(/<svg[^>]*aria-label/g)).toHaveLength(4);
});

test.each(['table', 'json', 'junit', 'md', 'html'])(
  'a missing shard is inconclusive as %s',
  async (format) => {
    const { code, stdout } = await fencepost(`report jobs/1 jobs/2 -o ${format}`);
    expect(code).toBe(3);
    expect(stdout).toContain('shard 3/3 is missing');
  },
);

test('a duplicated or mismatched shard is inconclusive', async () => {
  await json('run a.yaml --lab --shard 3/3 --out other', 0);
  expect((await json('report jobs jobs/1', 3)).merged?.problems).toMatchObject([
    { code: 'shard-duplicated' },
  ]);
  expect((await json('report jobs/1 jobs/2 other', 3)).merged?.problems).toMatchObject([
    { code: 'shard-mismatched' },
  ]);
});

test('the checklist does not accept a scenario from an incomplete set', async () => {
  writeFileSync(
    join(folder, 'list.yaml'),
    '{ version: 1, service: s, points: { scope: { scenarios: [a] } } }',
  );
  const state = async (runs: string) =>
    (await json(`checklist list.yaml --runs ${runs}`, 3)).points[0]?.sources[0]?.state;
  expect([await state('jobs/1'), await state('jobs')]).toEqual(['missing', 'idle']);
});

test('the plan of a shard replays that shard', async () => {
  expect((await json('run --plan jobs/2/latest/plan.json --lab --dry-run', 0)).cells).toMatchObject(
    [{ scenario: 'b' }],
  );
});

test.each(['0/2', '3/2', '2'])('--shard %s is rejected', async (shard) => {
  expect((await fencepost(`run a.yaml --lab --shard ${shard}`)).code).toBe(2);
});
