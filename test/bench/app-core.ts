/** Benchmarks `run core`, `test` and the first trial of whole programs, beside the last release. */
import { join } from 'node:path';
import { loadBetween, sampleLoad } from '../../src/base/platform/processes/load.ts';
import { backgroundSources, buildService } from '../programs/services/catalog.ts';
import { fromRoot, inFolder } from './app-reuse.ts';
import { compare, type Bench, type Build, type Sample } from './bench.ts';
import { buildOf } from './builds.ts';
import { fencepost, measure } from './child.ts';
import { traceOf } from './trace.ts';

interface ProgramCase {
  readonly name: string;
  readonly about: string;
  /** Builds the program. @returns its application file */
  readonly file: () => Promise<string>;
  readonly command: readonly string[];
  readonly ratio: number;
}

const lastRelease = { name: '0.11.0', commit: '3d808250' };
const peakMib = 300;

const fileOf = (project: string, name: string, parent?: string) => async (): Promise<string> =>
  join(await buildService(project, parent), name);
const billing = fileOf('billing', 'fixed.yaml');
const orders = fileOf('orders', 'fixed.yaml', backgroundSources);
const payout = (): Promise<string> =>
  Promise.resolve(fromRoot('scenarios/apps/payout-job/fixed.yaml'));

const core = { command: ['run', 'core'], ratio: 1 };
/** `--list` ends where the first trial would begin. */
const firstTrial = { command: ['test', '--refresh-data', '--list'], ratio: 0.5 };

const cases: readonly ProgramCase[] = [
  { name: 'core-payout', about: '`run core` of a Node.js job', file: payout, ...core },
  { name: 'core-billing', about: '`run core` of a NestJS timer', file: billing, ...core },
  { name: 'core-orders', about: '`run core` of a ShedLock job', file: orders, ...core },
  {
    name: 'first-trial-billing',
    about: 'the time to the first trial of a NestJS timer',
    file: billing,
    ...firstTrial,
  },
  {
    name: 'first-trial-orders',
    about: 'the time to the first trial of a ShedLock job',
    file: orders,
    ...firstTrial,
  },
  {
    name: 'pooled-quiet',
    about: '`test` of a FastAPI route with three statements',
    file: fileOf('pooled', 'quiet.yaml'),
    command: ['test'],
    ratio: 0.35,
  },
  {
    name: 'pooled-polling',
    about: '`test` of that route, with a timer on its connection pool',
    file: fileOf('pooled', 'polling.yaml'),
    command: ['test'],
    ratio: 0.15,
  },
];

export const wholePrograms: readonly Bench[] = cases.map(besideLastRelease);

function besideLastRelease({ name, about, file, command, ratio }: ProgramCase): Bench {
  return {
    name,
    about: `${about}, beside fencepost ${lastRelease.name}`,
    async run(options) {
      const earlier = options.against ?? buildOf(lastRelease.commit, options.tell);
      const args = [...command, await file(), '--lab'];
      const inLab = (build: Build): Promise<Sample> =>
        inFolder(async (out) => {
          const startLoad = sampleLoad();
          const sample = await measure(fencepost(build, [...args, '--out', out]));
          const { idleShare } = loadBetween(startLoad, sampleLoad());
          const idle = `the processors were idle for ${Math.round(idleShare * 100)}% of the time`;
          const trace = command.includes('--list') ? [] : traceOf(out);
          for (const line of [...trace, idle]) options.tell(`  ${build.name}: ${line}`);
          return sample;
        });
      return compare(
        name,
        { name: earlier.name, measure: () => inLab(earlier) },
        [{ name: command.join(' '), goal: { ratio, peakMib }, measure: inLab }],
        { ...options, against: undefined },
      );
    },
  };
}
