/** Passes the processes of one pair of operations on to the next, which saves three starts for each pair. */
import { type Baseline, BaselineRuns } from '../baseline/baseline.ts';
import { profileWith, type SurveyRun } from '../baseline/idle-run.ts';
import type { WarmUp } from '../baseline/warm-up.ts';
import { isOtherProgram } from '../file/schema.ts';
import { leavesStartupData } from '../instance/sharing.ts';
import type { KeptProcesses } from '../reuse/kept-processes.ts';
import { Inconclusive } from '../../chaos/services/inconclusive.ts';
import type { TestPart } from './test-plan.ts';

export interface CarryOver {
  pool?: KeptProcesses | undefined;
  /** A process has kept state, so every further part starts its own. */
  isOff?: boolean;
  /** It preceded the first part. Only a test with a single part has one. */
  readonly firstRun?: WarmUp | undefined;
}

/** Uses new processes unless those of the previous part act like new ones. @throws {Inconclusive} */
export async function baselineAfter(
  previous: CarryOver,
  part: TestPart,
  openPool: () => Promise<KeptProcesses>,
): Promise<{ readonly baseline: Baseline; readonly pool: KeptProcesses }> {
  let pool = await openPool();
  const find = (): Promise<Baseline> =>
    new BaselineRuns(pool, previous.firstRun).run(part.selection, part.surveyed);
  const isChecked = operationsOf(part).every((one) => one.isChecked);
  if (previous.pool && isChecked && part.surveyed?.b && canCarryOver(part))
    await pool.adopt(previous.pool);
  await previous.pool?.clear();
  previous.pool = undefined;
  if (pool.isOnProbation) {
    const baseline = await find().catch((error: unknown) => {
      if (!(error instanceof Inconclusive) || pool.testbed.signal.aborted) throw error;
    });
    if (baseline?.problems.length === 0 && (await pool.endProbation())) return { baseline, pool };
    previous.isOff = true;
    await pool.clear();
    pool = await openPool();
  }
  return { baseline: await find(), pool };
}

/** Call it after the last trial of a part. @throws {Inconclusive} */
export async function keepForNextPart(
  next: CarryOver,
  part: TestPart,
  pool: KeptProcesses,
): Promise<void> {
  if (next.isOff === true || !canCarryOver(part)) return;
  await pool.prepare();
  next.isOff = pool.evidence.showsState;
  if (next.isOff || pool.evidence.warmRuns.size === 0) return;
  for (const one of operationsOf(part)) one.isChecked = true;
  next.pool = pool;
}

function operationsOf({ surveyed }: TestPart): readonly SurveyRun[] {
  return [surveyed?.a, surveyed?.b].filter((one) => one !== undefined);
}

/** The baselines of any other service learn something from its start. Reads that it sends only then do not matter. */
function canCarryOver(part: TestPart): boolean {
  const { app } = part.file;
  const isPlain =
    (app.after ?? app.companions) === undefined && app.replicas > 1 && !isOtherProgram(app);
  const isQuiet = (one: SurveyRun): boolean => {
    const profile = one.idleRun && profileWith(one.idleRun, one, []);
    return profile !== undefined && profile.consumesQueue !== true && !leavesStartupData(profile);
  };
  return part.surveyed !== undefined && isPlain && operationsOf(part).every(isQuiet);
}
