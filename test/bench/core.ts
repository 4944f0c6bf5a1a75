/** Benchmarks `run core` against its scenarios named one by one, and counts the kills of both. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { coreSituations } from '../../src/domain/run/core.ts';
import type { RunReport } from '../../src/domain/run/run-report.ts';
import { startStaging, type StagingKind } from '../helpers/staging.ts';
import { compare, type Bench, type Build, type Row, type Sample } from './bench.ts';
import { fencepost, measure } from './child.ts';

export const core: Bench = {
  name: 'core',
  about: 'run core on a live Sentinel and a live etcd, beside one run for each of its scenarios',
  async run(options) {
    const rows: Row[] = [];
    for (const kind of ['sentinel', 'etcd'] as const) {
      const kills = { core: 0, named: 0 };
      const contestant = (side: keyof typeof kills, name: string, runs: readonly string[]) => ({
        name,
        async measure(build: Build): Promise<Sample> {
          const result = await onNewCluster(kind, runs, build);
          kills[side] = Math.max(kills[side], result.kills);
          return result;
        },
      });
      const scenarios = coreSituations(kind).map(({ scenario }) => scenario);
      const found = await compare(
        'core',
        contestant('named', 'one by one', scenarios),
        [{ ...contestant('core', `run core on ${kind}`, ['core']), goal: { ratio: 1 } }],
        options,
      );
      const hasPeer = options.against === undefined;
      if (hasPeer && kills.core > kills.named)
        throw new Error(`core killed ${kills.core} servers, and its scenarios ${kills.named}`);
      rows.push(
        ...found.map((row) => ({
          ...row,
          subject: `${row.subject} (${kills.core} kills)`,
          peer: hasPeer ? `${row.peer} (${kills.named} kills)` : row.peer,
        })),
      );
    }
    return rows;
  },
};

async function onNewCluster(
  kind: StagingKind,
  runs: readonly string[],
  build: Build,
): Promise<Sample & { readonly kills: number }> {
  const staging = await startStaging(kind);
  try {
    await staging.permit();
    const out = join(staging.folder, 'runs');
    const options = ['--config', staging.writeConfig(), '--context', 'staging', '--out', out];
    const total = { ms: 0, kills: 0 };
    for (const name of runs) {
      const args = ['run', name, '--allow', 'lose-replica,lose-primary,change-leader', ...options];
      total.ms += (await measure({ ...fencepost(build, args), env: staging.env })).ms;
      const report = JSON.parse(readFileSync(join(out, 'latest/run.json'), 'utf8')) as RunReport;
      total.kills += report.cluster?.kills ?? 0;
    }
    return total;
  } finally {
    await staging.stop();
  }
}
