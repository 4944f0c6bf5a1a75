/** Runs the trials that the comparison needs for one library. */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { stringify } from 'yaml';
import type { AppReport, TrialReport, TrialSpec } from '../../../src/chaos/model/app-report.ts';
import { trialId } from '../../../src/chaos/model/trial-names.ts';
import { startFencepost } from '../../helpers/fencepost.ts';
import { readRecords } from '../../helpers/known-verdicts.ts';
import { appFileOf, type Library } from './libraries.ts';

export interface MeasuredTrial extends TrialReport {
  /** The fault and the request, such as `pause release`. */
  readonly role: string;
  /** The lines that A printed. */
  readonly output: readonly string[];
  /** What A did to B's lock because both have one host name. The report leaves that undecided. */
  readonly harmsOnOneHost: readonly string[];
}

/** In these trials, B holds the lock while A continues. */
const pairs = ['pause work', 'pause renew', 'pause release', 'cut work', 'lose-reply release'];
const singles = ['crash acquire', 'lose-reply acquire', 'lose-reply renew'];

const roleOf = ({ fault, point }: TrialSpec) => `${fault} ${point.lockEffect ?? point.channel}`;

/** The run folders stay in build/libraries. */
export async function measure(
  library: Library,
  program: readonly string[],
): Promise<readonly MeasuredTrial[]> {
  const out = fileURLToPath(new URL(`../../../build/libraries/${library.id}`, import.meta.url));
  const file = join(out, 'app.yaml');
  rmSync(out, { recursive: true, force: true });
  mkdirSync(out, { recursive: true });
  writeFileSync(file, stringify(appFileOf(library, program)));
  const test = async (...args: string[]) => {
    const env = { XDG_STATE_HOME: join(out, 'state') };
    const { stdout, stderr } = await startFencepost(
      ['test', file, '--lab', '--out', out, '-o', 'json', ...args],
      env,
    ).ended;
    const report = JSON.parse(stdout || '{}') as Partial<AppReport>;
    if (report.planned?.[0] === undefined) throw new Error(`${library.id}: ${stderr}${stdout}`);
    return report as AppReport;
  };
  const { planned, points } = await test('--list');
  // Without the trials of one of these requests, a "no" would be unfounded.
  const missing = ['acquire', 'release', ...(library.fixedLease ? [] : ['renew'])].find(
    (effect) => !planned.some(({ point }) => point.lockEffect === effect),
  );
  if (missing !== undefined)
    throw new Error(`${library.id}: the baseline has no ${missing} request. Use an idle machine.`);
  const pair = points.find(({ channel }) => channel === 'work');
  const ids = planned.flatMap((spec) => {
    if (pairs.includes(roleOf(spec))) return trialId({ ...spec, pair });
    return singles.includes(roleOf(spec)) ? trialId(spec) : [];
  });
  const { trials, problems } = await test('--natural-expiry', '--only', ids.join(','));
  if (trials.length < ids.length) throw new Error(`${library.id}: ${JSON.stringify(problems)}`);
  const roles = new Map(planned.map((spec) => [trialId(spec), roleOf(spec)]));
  if (trials.some((trial) => roles.get(trialId({ ...trial, pair: undefined })) !== roleOf(trial)))
    throw new Error(`${library.id}: the baselines differ. Use an idle machine.`);
  const records = readRecords(join(out, 'latest')).trials;
  return trials.map((trial, index) => ({
    ...trial,
    harmsOnOneHost: (records[index]?.lockObservations ?? []).flatMap((one) =>
      one.kind === 'foreign-write' && one.ownerIsHostName === true ? one.effect : [],
    ),
    role: roleOf(trial),
    output: readFileSync(join(out, 'latest', trial.instances[0]?.log ?? ''), 'utf8').split('\n'),
  }));
}
