/** Which scenarios `run core` selects. Only plans are made. */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import type { RunPlan } from '../../src/scenario-run/plan/plan.ts';
import { program, start, type Ran } from '../helpers/fencepost.ts';
import { useLab } from '../helpers/servers.ts';
import { scenarioFile } from '../helpers/shipped-scenarios.ts';

const root = mkdtempSync(join(tmpdir(), 'fencepost-core-'));
afterAll(() => {
  rmSync(root, { recursive: true });
});
const redis = useLab({ system: 'redis' });

function runIn(folder: string, ...args: readonly string[]): Promise<Ran> {
  return start('env', ['-C', folder, process.execPath, program, 'run', ...args], {}).ended;
}

async function planIn(folder: string, ...args: readonly string[]): Promise<RunPlan> {
  const { stdout, stderr, code } = await runIn(folder, ...args, '--dry-run', '-o', 'json');
  expect(code, stderr).toBe(0);
  return JSON.parse(stdout) as RunPlan;
}

test('each system gets the scenarios that fit it, once each', async () => {
  const { cells } = await planIn(root, 'core', 'replica-lost', '--lab', '--matrix', 'redis,etcd');
  expect(cells.map(({ scenario, column }) => `${column} ${scenario}`).sort()).toEqual([
    'etcd leader-changed',
    'etcd paused-holder-resumes',
    'etcd replica-lost',
    'redis fence-survives-primary',
    'redis paused-holder-resumes',
    'redis primary-lost-unreplicated',
    'redis replica-lost',
  ]);
});

test('without permission, only the paused holder is planned', async () => {
  const { cells, notApplicable } = await planIn(root, 'core', '--target', redis.target);
  expect(cells.map(({ scenario }) => scenario)).toEqual(['paused-holder-resumes']);
  expect(notApplicable.flatMap(({ scenario, requested }) => (requested ? scenario : []))).toEqual([
    'replica-lost',
    'primary-lost-unreplicated',
    'fence-survives-primary',
  ]);
  expect(notApplicable.slice(0, 2).map(({ reason }) => reason.match(/--allow \S+/g))).toEqual([
    ['--allow lose-replica'],
    ['--allow lose-primary'],
  ]);
});

test("the user's folder named core comes first", async () => {
  const project = join(root, 'project');
  mkdirSync(join(project, 'core'), { recursive: true });
  writeFileSync(join(project, 'core/own.yaml'), readFileSync(scenarioFile('written-twice')));
  expect((await planIn(project, 'core', '--lab')).cells).toMatchObject([
    { scenario: 'written-twice' },
  ]);
  expect((await planIn(project, 'scenarios/core', '--lab')).cells).toHaveLength(4);
});

test('a protocol with a token leaves out the scenario for tokens from the database', async () => {
  const { cells } = await planIn(root, 'core', '--lab', '--matrix', 'redis-wait-fenced');
  expect(cells.map(({ protocol }) => protocol)).toEqual(Array(3).fill('redis-wait-fenced'));
});

test('a fault that is not permitted is requested, also if the file has no `faults`', async () => {
  const project = mkdtempSync(join(root, 'wallet-'));
  await runIn(project, 'init');
  const text = readFileSync(join(project, 'wallet.yaml'), 'utf8');
  writeFileSync(join(project, 'older.yaml'), text.replace(/^faults: .*/m, ''));
  const omitted = async (...args: readonly string[]) =>
    (await planIn(project, ...args, '--target', redis.target)).notApplicable;
  const requested = ['wallet.lose-replica', 'wallet.lose-primary'].map((scenario) => ({
    scenario,
    requested: true,
  }));
  expect(await omitted('wallet.yaml')).toMatchObject(requested);
  for (const args of [['core', 'older.yaml'], ['older.yaml']]) {
    const losses = (await omitted(...args)).filter(({ scenario }) => scenario.includes('.lose-'));
    expect(losses).toMatchObject(requested);
  }
});

test('all missing servers are reported at once, before anything starts', async () => {
  const env = { PATH: '/nowhere', XDG_CACHE_HOME: join(root, 'empty') };
  const out = join(root, 'no-runs');
  const args = [
    program,
    'run',
    'core',
    '--lab',
    '--matrix',
    'redis,redis-sentinel,etcd',
    '--out',
    out,
  ];
  const { code, stderr } = await start(process.execPath, args, env).ended;
  expect([code, existsSync(out)], stderr).toEqual([4, false]);
  expect(stderr.match(/micromamba create .*/g)).toEqual([
    expect.stringMatching(/conda-forge redis-server etcd$/),
  ]);
});
