/** Compares the verdict of `fencepost test` on a generated program with the truth. */
import { knownAnomaly } from './anomalies.ts';
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import pLimit from 'p-limit';
import { afterAll, beforeAll } from 'vitest';
import type { AppReport } from '../../../src/chaos/model/app-report.ts';
import { fencepost } from '../../helpers/fencepost.ts';
import { useLab } from '../../helpers/servers.ts';
import { bundleInterpreter, writeApplication } from './application.ts';
import { generate } from './generate.ts';
import type { Naming } from './names.ts';
import { findTruth, type Truth } from './oracle.ts';
import type { Program } from './program.ts';

/** `test` holds A once, and in a pair also B. */
const maxSwitches = 2;

/** `out of reach`: a pass, where the bug needs more switches. */
export type Score = 'right' | 'false violation' | 'false pass' | 'inconclusive' | 'out of reach';

export interface Comparison {
  readonly score: Score;
  readonly truth: Truth;
  /** Those that the findings name. */
  readonly anomalies: readonly (string | undefined)[];
  /** Unless the score and a known anomaly are right, it names a folder with the program, the truth and the run. */
  readonly summary: string;
}

interface Comparer {
  readonly truthOf: (program: Program) => Promise<Truth>;
  readonly compare: (seed: number, naming: Naming) => Promise<Comparison>;
}

/** Registers hooks that start the oracle's servers. */
export function useComparer(): Comparer {
  const labs = [
    useLab({ system: 'postgres', options: { deadlock_timeout: '10ms' } }),
    useLab({ system: 'mysql' }),
    useLab({ system: 'redis' }),
  ];
  const root = mkdtempSync(join(tmpdir(), 'fencepost-generated-'));
  let interpreter = '';
  beforeAll(async () => {
    interpreter = await bundleInterpreter(join(root, 'interpreter'));
  });
  afterAll(() => {
    if (readdirSync(root).length === 1) rmSync(root, { recursive: true });
  });
  const oneAtATime = pLimit(1);
  const truthOf: Comparer['truthOf'] = (program) =>
    oneAtATime(() =>
      findTruth(program, Object.fromEntries(labs.map((lab) => [lab.system, lab.target]))),
    );

  const compare: Comparer['compare'] = async (seed, naming) => {
    const program = generate(seed, naming);
    const folder = join(root, `${seed}-${naming}`);
    const file = writeApplication(program, interpreter, folder);
    const options = ['--lab', '--fault', 'overlap', '--fail-fast', '--output', 'json'];
    const truth = await truthOf(program);
    const { code, stdout, stderr } = await fencepost([
      'test',
      file,
      '--out',
      join(folder, 'runs'),
      ...options,
    ]);
    if (code !== 0 && code !== 1 && code !== 3) throw new Error(`${file}: exit ${code}\n${stderr}`);
    const { problems, findings, tookMs } = JSON.parse(stdout) as AppReport;
    const score = scoreOf(truth, code);
    const anomalies = [...new Set(findings.map(({ anomaly }) => anomaly?.code))];
    const known = knownAnomaly(program);
    const isRight = score === 'right' && (known === undefined || anomalies.join() === known);
    if (isRight) rmSync(folder, { recursive: true });
    else writeFileSync(join(folder, 'truth.json'), JSON.stringify(truth, undefined, 2));
    const reasons = new Set([
      ...problems.map((one) => one.code),
      ...findings.map((one) => one.invariant),
    ]);
    const summary = [
      `${score}: seed ${seed}, ${naming} names, ${program.systems.join(' and ')} ${program.mode}`,
      program.operations.map(({ title }) => title).join(' / '),
      ...(program.timer ? [`timer of ${program.timer.everyMs} ms`] : []),
      truth.bug === undefined
        ? 'correct'
        : `faulty in ${truth.bug.order.join('')}, switches: ${truth.bug.switches}`,
      [`exit ${code} after ${Math.round(tookMs / 1000)}s`, ...reasons].join(', '),
      ...(isRight ? [] : [folder]),
    ].join(' | ');
    return { score, truth, anomalies, summary };
  };
  return { truthOf, compare };
}

function scoreOf({ bug }: Truth, exitCode: 0 | 1 | 3): Score {
  if (exitCode === 3) return 'inconclusive';
  if (exitCode === 1) return bug === undefined ? 'false violation' : 'right';
  if (bug === undefined) return 'right';
  return bug.switches > maxSwitches ? 'out of reach' : 'false pass';
}
