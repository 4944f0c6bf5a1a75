/** Benchmarks the release gate of a Java job with Redisson, Sentinel and PostgreSQL. */
import assert from 'node:assert/strict';
import { exitCodes } from '../../src/base/domain/errors.ts';
import type { AppReport } from '../../src/chaos/model/app-report.ts';
import { compare, type Bench, type BenchOptions, type Build, type Sample } from './bench.ts';
import { buildOf } from './builds.ts';
import { withOrderService } from './order-service.ts';

const earlierRelease = { name: '0.7.0', commit: '8b764f7d' };
const decisions = {
  faulty: { text: '"Do not ship"', exitCode: exitCodes.violated },
  fixed: { text: '"Ship"', exitCode: exitCodes.ok },
} as const;
const parts = 5;

export const orderJobFaulty = besideRelease('faulty');
export const orderJobFixed = besideRelease('fixed');

export const orderJobParts: Bench = {
  name: 'order-job-parts',
  about: `"Ship" for a Java job in ${parts} parts with deadlines, beside one whole run`,
  run(options) {
    let wholeMs = 0;
    const whole = async (build: Build): Promise<Sample> => {
      const sample = await inOnePart(build, 'fixed', options);
      wholeMs = sample.ms;
      return sample;
    };
    return compare(
      'order-job-parts',
      { name: 'one part', measure: whole },
      [{ name: `${parts} parts`, measure: (build) => inParts(build, wholeMs, options) }],
      // The deadlines follow from the whole run.
      { ...options, against: undefined },
    );
  },
};

function besideRelease(variant: keyof typeof decisions): Bench {
  const name = `order-job-${variant}`;
  const { text } = decisions[variant];
  return {
    name,
    about: `${text} for a Java job on Sentinel, beside fencepost ${earlierRelease.name}`,
    run(options) {
      const measure = (build: Build): Promise<Sample> => inOnePart(build, variant, options);
      const peer = {
        name: earlierRelease.name,
        measure: () => measure(buildOf(earlierRelease.commit, options.tell)),
      };
      return compare(
        name,
        peer,
        [{ name: text, goal: { ratio: 0.4, peakMib: 300 }, measure }],
        options,
      );
    },
  };
}

function inOnePart(
  build: Build,
  variant: keyof typeof decisions,
  { tell }: BenchOptions,
): Promise<Sample> {
  const { text, exitCode } = decisions[variant];
  return withOrderService(build, variant, async ({ collect, reports }) => {
    const sample = await collect(exitCode);
    const trials = reports().flatMap((report) => report.trials);
    tell(`order-job: ${build.name} decided ${text} after ${trials.length} trials`);
    return sample;
  });
}

/** @throws {AssertionError} a part finished no trial, or repeated one */
function inParts(build: Build, wholeMs: number, { tell }: BenchOptions): Promise<Sample> {
  const deadline = ['--deadline', `${Math.round(wholeMs / parts)}ms`];
  return withOrderService(build, 'fixed', async ({ collect, reports }) => {
    const samples: Sample[] = [];
    let finished = 0;
    for (let part = 1; part <= parts; part += 1) {
      samples.push(
        await (part < parts ? collect(exitCodes.inconclusive, ...deadline) : collect(exitCodes.ok)),
      );
      const passes = reports().flatMap(ownPasses);
      tell(`order-job: part ${part} of ${parts} passed ${passes.length - finished} trials`);
      assert.ok(passes.length > finished, `part ${part} finished no trial`);
      assert.equal(new Set(passes).size, passes.length, `part ${part} repeated a finished trial`);
      finished = passes.length;
    }
    return {
      ms: samples.reduce((sum, { ms }) => sum + ms, 0),
      peakMib: Math.max(...samples.map(({ peakMib = 0 }) => peakMib)),
    };
  });
}

/** The trials that this run itself has passed. The cluster gets some that the lab has had too. */
function ownPasses({ trials, deployment }: AppReport): readonly string[] {
  return trials
    .filter(({ outcome, savedBy }) => outcome === 'passed' && savedBy === undefined)
    .map(({ id }) => `${deployment?.place} ${id}`);
}
