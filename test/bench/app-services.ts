/** Benchmarks the default test of a scheduled job, a queue worker and a JVM service, beside an earlier build. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { exitCodes } from '../../src/base/domain/errors.ts';
import type { AppReport } from '../../src/chaos/model/app-report.ts';
import { shellQuote } from '../../src/base/platform/terminal/escape.ts';
import { findOnPath } from '../../src/chaos/lab/programs.ts';
import { backgroundSources, buildService, withSetting } from '../programs/services/catalog.ts';
import { compare, type Bench, type Build, type Goal, type Sample } from './bench.ts';
import { buildOf } from './builds.ts';
import { fencepost, measure } from './child.ts';

interface ServiceCase {
  readonly name: string;
  readonly about: string;
  readonly project: string;
  /** The folder that has the project, unless it is in `test/programs/services`. */
  readonly parent?: string;
  readonly file: string;
  /** Replaces the schedule of `billing` with one of once a minute. 0.8.0 cannot test that, so the peer is its period. */
  readonly cron?: string;
  /** No earlier release passes it, so its peer is its time limit. */
  readonly limitMs?: number;
  /** The invariant that the test must find violated. Without one, the test must pass. */
  readonly violates?: string;
  /** `starts` counts the JVMs. */
  readonly goal: Goal;
}

interface JvmCounter {
  readonly env: { readonly PATH: string };
  readonly count: () => number;
}

const earlierRelease = { name: '0.8.0', commit: '8b5729f1' };
const peakMib = 300;
const onePeriod = { name: 'one period', measure: () => Promise.resolve({ ms: 60_000 }) };

export const appBilling = besideEarlierBuild({
  name: 'billing',
  about: 'a pass of a NestJS job that runs every second',
  project: 'billing',
  file: 'fixed.yaml',
  goal: { ratio: 0.3, peakMib },
});

export const appBillingMinute = besideEarlierBuild({
  name: 'billing-minute',
  about: 'the first violation of a NestJS job that runs once a minute',
  project: 'billing',
  file: 'faulty.yaml',
  cron: '0 * * * * *',
  violates: 'charged-once',
  goal: { ms: 6 * 60_000, peakMib },
});

export const appPublisher = besideEarlierBuild({
  name: 'publisher',
  about: 'a pass of a Celery worker',
  project: 'publisher',
  file: 'fixed.yaml',
  goal: { ratio: 0.3, peakMib },
});

export const appKeywords = besideEarlierBuild({
  name: 'keywords',
  about: 'a pass of a Spring Boot service that runs Flyway at start-up',
  project: 'keywords',
  file: 'fixed-flyway.yaml',
  goal: { ratio: 0.5, starts: 8, peakMib },
});

export const appOrders = besideEarlierBuild({
  name: 'orders',
  about: 'a pass of a Spring Boot job with ShedLock',
  project: 'orders',
  parent: backgroundSources,
  file: 'fixed.yaml',
  limitMs: 5 * 60_000,
  goal: { ms: 5 * 60_000, starts: 8, peakMib },
});

function besideEarlierBuild(service: ServiceCase): Bench {
  const { name, about, project, parent, file, cron, limitMs: ms, goal } = service;
  const limit =
    ms === undefined ? undefined : { name: 'the limit', measure: () => Promise.resolve({ ms }) };
  const fixedPeer = cron === undefined ? limit : onePeriod;
  return {
    name,
    about: fixedPeer === undefined ? `${about}, beside fencepost ${earlierRelease.name}` : about,
    async run(options) {
      const { tell } = options;
      const earlier = options.against ?? buildOf(earlierRelease.commit, tell);
      tell(`${name}: building ${project}`);
      const folder = await buildService(project, parent);
      const test = (build: Build): Promise<Sample> => runTest(service, folder, build, tell);
      const hasRuns = process.argv.some((arg) => /^--runs(?:=|$)/.test(arg));
      return compare(
        name,
        fixedPeer ?? { name: earlier.name, measure: () => test(earlier) },
        // The targets refer to the earlier release.
        [{ name: file, goal: earlier.name === earlierRelease.commit ? goal : {}, measure: test }],
        // Each test starts its own servers, so it needs none of the warm-up that `against` adds.
        { ...options, against: undefined, runs: hasRuns ? options.runs : 1 },
      );
    },
  };
}

/** @throws {Error} if the test has another verdict */
async function runTest(
  { name, file, cron, violates, goal }: ServiceCase,
  folder: string,
  build: Build,
  tell: (text: string) => void,
): Promise<Sample> {
  const original = join(folder, file);
  const path =
    cron === undefined ? original : withSetting(original, ['app', 'env', 'INVOICE_CRON'], cron);
  mkdirSync(join(folder, 'fencepost-runs'), { recursive: true });
  const out = mkdtempSync(join(folder, 'fencepost-runs', 'bench-'));
  const jvms = goal.starts === undefined ? undefined : countJvms(join(out, 'jvms'));
  // Otherwise, only the first build would run `prepare`.
  const args = ['test', path, '--lab', '--out', out, '--refresh-data'];
  tell(`${name}: testing with ${build.name}, in ${out}`);
  const sample = await measure({
    ...fencepost(build, violates === undefined ? args : [...args, '--fail-fast']),
    exitCode: violates === undefined ? exitCodes.ok : exitCodes.violated,
    env: jvms?.env ?? {},
  });
  const report = JSON.parse(readFileSync(join(out, 'latest/run.json'), 'utf8')) as AppReport;
  const starts = jvms?.count();
  const faults = new Set(report.trials.map(({ fault }) => fault));
  const facts = [
    `${Math.round(sample.ms / 1000)} s`,
    `${report.trials.length} trials (${[...faults].join(', ')})`,
    ...(starts === undefined ? [] : [`${starts} JVMs`]),
  ];
  tell(`${name}: ${build.name} took ${facts.join(', ')}`);
  assert.ok(
    violates === undefined || report.findings.some(({ invariant }) => invariant === violates),
    `${build.name} did not report ${violates}`,
  );
  assert.notEqual(starts, 0, 'the service did not use the java on PATH');
  return { ...sample, starts };
}

/** Writes a `java` that records each start, and then becomes the real program. */
function countJvms(folder: string): JvmCounter {
  const java = findOnPath(process.env, 'java');
  assert.ok(java !== undefined, 'java is not on PATH');
  const log = join(folder, 'starts.log');
  mkdirSync(folder);
  writeFileSync(log, '');
  const script = `#!/bin/sh\necho >> ${shellQuote(log)}\nexec ${shellQuote(java)} "$@"\n`;
  writeFileSync(join(folder, 'java'), script, { mode: 0o755 });
  return {
    env: { PATH: [folder, process.env['PATH']].join(delimiter) },
    count: () => readFileSync(log).length,
  };
}
