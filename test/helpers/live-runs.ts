/** Runs `run` and `test` on a staging cluster, through its context. */
import { existsSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect } from 'vitest';
import { parse, stringify } from 'yaml';
import type { AppReport } from '../../src/chaos/model/app-report.ts';
import type { RunReport } from '../../src/chaos/model/run-report.ts';
import { withOwnInvariantsOnly } from './app-harness.ts';
import { startFencepost } from './fencepost.ts';
import { scenarioFile } from './shipped-scenarios.ts';
import { startStaging, type Staging, type StagingKind, type StagingOptions } from './staging.ts';

const pathOf = (relative: string) => fileURLToPath(new URL(`../../${relative}`, import.meta.url));

/** A cluster with its permission key and a destructive context, for the tests of one suite. */
export function useStaging(kind: StagingKind, options?: StagingOptions): () => Staging {
  let staging: Staging;
  beforeAll(async () => {
    staging = await startStaging(kind, options);
    await staging.permit();
    staging.writeConfig();
  }, 900_000);
  afterAll(() => staging.stop());
  return () => staging;
}

/** The accounts of docs/reference/server-faults.md. */
export function documentedAccount(kind: StagingKind): StagingOptions {
  const page = readFileSync(pathOf('docs/reference/server-faults.md'), 'utf8');
  const all = (pattern: RegExp) => [...page.matchAll(pattern)].map(([, text = '']) => text);
  if (kind === 'zookeeper') return { rules: all(/the account needs `(\w+)` on/g).join() };
  if (kind === 'etcd')
    return { rules: all(/^etcdctl role grant-permission chaos (.*)/gm).join('\n') };
  const [rules = '', sentinelRules = ''] = all(/^ACL SETUSER chaos on >… (.*)/gm);
  return { rules, sentinelRules };
}

/** Whether the lock service had one holder at a time, in the first scenario of a run. */
export function exclusionVerdict(cells: RunReport['cells'] | undefined) {
  const results = cells?.[0]?.main?.invariants ?? [];
  return results.find(({ invariant }) => invariant === 'mutual-exclusion:service')?.verdict;
}

/** The password comes only from the context. */
export function startOn(staging: Staging, ...args: string[]) {
  const out = mkdtempSync(join(staging.folder, 'run-'));
  const before = staging.actions().length;
  const context = [
    '--context',
    'staging',
    '--config',
    join(staging.folder, 'config.yaml'),
    '--out',
    out,
  ];
  const { child, ended } = startFencepost([...args, ...context], stateOf(staging));
  const actions = () => staging.actions().slice(before);
  const result = ended.then((ran) => {
    const file = join(out, 'latest/run.json');
    const saved = existsSync(file) ? readFileSync(file, 'utf8') : '{}';
    const report = JSON.parse(saved) as Partial<
      Pick<RunReport, 'cells' | 'cluster'> & Pick<AppReport, 'trials' | 'findings'>
    >;
    const output = ran.stderr + ran.stdout;
    expect(output + saved).not.toContain(staging.env.FENCEPOST_PASSWORD);
    const kills = actions().filter((action) => action.startsWith('kill')).length;
    return { ...ran, ...report, out, output, kills, actions: actions() };
  });
  return { child, actions, result };
}

export function stateOf({ env: { XDG_STATE_HOME } }: Staging) {
  return { XDG_STATE_HOME };
}

/** Requires this exit code and, unless it is 7, a cluster that is whole at once. */
export async function expectOn(staging: Staging, exitCode: number, ...args: string[]) {
  const result = await startOn(staging, ...args).result;
  expect(result.code, result.output).toBe(exitCode);
  expect(await staging.isWhole(), result.output).toBe(exitCode !== 7);
  return result;
}

/** A copy of a built-in scenario, with each key of `changes` replaced by its value. */
export function editedScenario({ folder }: Staging, name: string, changes: Record<string, string>) {
  const file = join(folder, `${name}.yaml`);
  let text = readFileSync(scenarioFile(name), 'utf8');
  for (const [from, to] of Object.entries(changes)) {
    expect(text).toContain(from);
    text = text.replace(from, to);
  }
  writeFileSync(file, text);
  return file;
}

export const payoutSteps = [
  { sql: { on: 'db', file: pathOf('scenarios/apps/payout-job/setup.sql') } },
];

/** Its lease of a minute outlasts a failover. It stores no time, so a short real pause shows as much. */
const maxPause = '500ms';

/** The payout-job example, for any Redis topology. */
export function payoutJob(
  { folder }: Pick<Staging, 'folder'>,
  version: 'faulty' | 'fixed',
  more: object = {},
) {
  const example = parse(
    readFileSync(pathOf('scenarios/apps/payout-job/faulty.yaml'), 'utf8'),
  ) as object;
  const env = { LOCK_URL: '${lock.url}', LOCK_HOSTS: '${lock.hosts}', DATABASE_URL: '${db.url}' };
  const command = [process.execPath, pathOf('test/programs/apps/payout.js'), version];
  const spec = {
    ...example,
    lock: {},
    app: { command, env, maxPause },
    setup: payoutSteps,
    ...more,
  };
  return appFile(folder, withOwnInvariantsOnly(spec));
}

/** The same job as a worker, whose queue is a list on the lock's servers. */
export function payoutWorker(staging: Pick<Staging, 'folder'>, version: 'faulty' | 'fixed') {
  const program = [process.execPath, pathOf('test/programs/apps/payout.js'), version];
  const env = { LOCK_URL: '${lock.url}', LOCK_HOSTS: '${lock.hosts}', DATABASE_URL: '${db.url}' };
  const work = { command: [...program, 'worker'], enqueue: [...program, 'add'] };
  return payoutJob(staging, version, {
    app: { ...work, mode: 'service', unit: 'task', env, maxPause },
  });
}

export function appFile(folder: string, spec: object) {
  const file = join(folder, 'app.yaml');
  writeFileSync(file, stringify(spec));
  return file;
}
