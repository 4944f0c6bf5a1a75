/** Benchmarks `run core` against its scenarios named one by one, or against another build, and counts the kills of both. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { coreSituationsOn, databaseTokenScenario } from '../../src/chaos/model/core.ts';
import type { RunReport } from '../../src/chaos/model/run-report.ts';
import { startStaging, type StagingKind } from '../helpers/staging.ts';
import {
  compare,
  type Bench,
  type BenchOptions,
  type Build,
  type Contestant,
  type Row,
  type Sample,
} from './bench.ts';
import { fencepost, measure } from './child.ts';

export const core: Bench = {
  name: 'core',
  about:
    'run core in the lab, on a live Sentinel and on a live etcd, beside one run for each of its scenarios',
  run: async (options) => [
    ...(await compareInLab(options)),
    ...(await compareOnCluster('sentinel', options)),
    ...(await compareOnCluster('etcd', options)),
  ],
};

function scenariosOn(kind: string): readonly string[] {
  const names = coreSituationsOn(kind === 'etcd' ? 'leader' : 'primary').map(
    ({ scenario }) => scenario,
  );
  return kind === 'etcd' ? names : [...names, databaseTokenScenario];
}

function compareInLab(options: BenchOptions): Promise<readonly Row[]> {
  const contestant = (name: string, runs: readonly string[]): Contestant => ({
    name,
    measure: (build) => inLab(runs, build),
  });
  return compare(
    'core',
    contestant('one by one', scenariosOn('redis')),
    [{ ...contestant('run core --lab', ['core']), goal: { ratio: 1 } }],
    options,
  );
}

async function inLab(runs: readonly string[], build: Build): Promise<Sample> {
  const out = mkdtempSync(join(tmpdir(), 'fencepost-bench-core-'));
  try {
    let ms = 0;
    for (const name of runs)
      ms += (await measure(fencepost(build, ['run', name, '--lab', '--out', out]))).ms;
    return { ms };
  } finally {
    rmSync(out, { recursive: true });
  }
}

/** Another build may have another `core`, so the built-in scenarios of its situations are compared too. */
async function compareOnCluster(kind: StagingKind, options: BenchOptions): Promise<readonly Row[]> {
  const rows = await compareLive(kind, `run core on ${kind}`, ['core'], options);
  if (options.against === undefined) return rows;
  const builtIn = coreSituationsOn(kind === 'etcd' ? 'leader' : 'primary').map(
    ({ scenario }) => scenario,
  );
  return [...rows, ...(await compareLive(kind, `its scenarios on ${kind}`, builtIn, options))];
}

/** @param scenarios those of the subject, which names them in one run */
async function compareLive(
  kind: StagingKind,
  title: string,
  scenarios: readonly string[],
  options: BenchOptions,
): Promise<readonly Row[]> {
  const kills = { subject: 0, peer: 0 };
  const contestant = (name: string, runs: readonly (readonly string[])[]): Contestant => ({
    name,
    async measure(build) {
      const result = await onNewCluster(kind, runs, build);
      const side = name === title && build === options.build ? 'subject' : 'peer';
      kills[side] = Math.max(kills[side], result.kills);
      return result;
    },
  });
  const oneByOne = scenariosOn(kind).map((name) => [name]);
  const rows = await compare(
    'core',
    contestant('one by one', oneByOne),
    [{ ...contestant(title, [scenarios]), goal: { ratio: 1 } }],
    options,
  );
  if (options.against === undefined && kills.subject > kills.peer)
    throw new Error(`core killed ${kills.subject} servers, and its scenarios ${kills.peer}`);
  return rows.map((row) => ({
    ...row,
    subject: `${row.subject} (${kills.subject} kills)`,
    peer: `${row.peer} (${kills.peer} kills)`,
  }));
}

async function onNewCluster(
  kind: StagingKind,
  runs: readonly (readonly string[])[],
  build: Build,
): Promise<Sample & { readonly kills: number }> {
  const staging = await startStaging(kind);
  try {
    await staging.permit();
    const out = join(staging.folder, 'runs');
    const options = ['--config', staging.writeConfig(), '--context', 'staging', '--out', out];
    const total = { ms: 0, kills: 0 };
    for (const names of runs) {
      const args = [
        'run',
        ...names,
        '--allow',
        'lose-replica,lose-primary,change-leader',
        ...options,
      ];
      total.ms += (await measure({ ...fencepost(build, args), env: staging.env })).ms;
      const report = JSON.parse(readFileSync(join(out, 'latest/run.json'), 'utf8')) as RunReport;
      total.kills += report.cluster?.kills ?? 0;
    }
    return total;
  } finally {
    await staging.stop();
  }
}
