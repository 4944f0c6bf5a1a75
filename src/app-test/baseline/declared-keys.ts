/** Compares `app.unit`, `app.period` and `lock.name` with what the program does. */
import { exactDuration, formatDuration } from '../../base/domain/duration.ts';
import { Inconclusive } from '../../chaos/services/inconclusive.ts';
import type { AppFile } from '../file/read.ts';
import type { TimingProfile } from '../instance/profile.ts';
import { LockDiscovery } from '../lock/discovery.ts';
import type { Testbed } from '../testbed/testbed.ts';
import { idleMs } from '../testbed/timing.ts';
import { noWorkForB, type TermReason } from './cycle-check.ts';
import type { WarmUp } from './warm-up.ts';

/** One of several locks could otherwise pass without a trial. @throws {Inconclusive} */
export function requireNamedLocks({ file, store }: Testbed, runs: readonly WarmUp[]): void {
  const grants = runs.flatMap((one) => one.grants);
  const untested = file.lock.name?.find(
    (name) => new LockDiscovery(store, [name]).choose(grants).grants.length === 0,
  );
  if (untested === undefined || grants.length === 0) return;
  throw new Inconclusive(
    'lock-not-taken',
    `lock.name lists ${untested}, but the program did its work under another lock`,
    'Remove it from lock.name. If a rarer job takes it, set app.period to the period of that job.',
  );
}

/** @throws {Inconclusive} */
export function requireUnit(file: AppFile, { cycle, routine }: TimingProfile): void {
  const { app } = file;
  const kind = cycle?.kind ?? 'term';
  if (app.unit === 'term') requirePeriod(file, routine?.rarestMs ?? 0);
  if (app.unit === undefined || app.unit === kind) return;
  const removal = 'remove app.unit and any app.period, so that the test finds the unit itself.';
  if (app.unit === 'task') {
    throw new Inconclusive(
      'unit-differs',
      'the file has "unit: task", but the service took no task from a queue in Redis or in a temporary database',
      `Check app.enqueue. For any other queue, run the task once from a script. If the service is no worker, ${removal}`,
    );
  }
  throw new Inconclusive(
    'unit-differs',
    `the file has "unit: ${app.unit}", but the service works in ${kind}s`,
    `Check the file, or ${removal}`,
  );
}

/** A worker whose own lock is under test cannot be tested with one task. */
export function unitRefuted(unit: 'tick' | 'task', { note, needsTask }: TermReason): Inconclusive {
  if (needsTask) return noWorkForB(note);
  return new Inconclusive(
    'unit-differs',
    `the file has "unit: ${unit}", but B cannot have a ${unit} of its own, because ${note}`,
    'If a run timed out, raise app.timeout. If B only takes over the work of A, remove any app.period, and set under "app": unit: term',
  );
}

/** A busy machine may delay a job. @param gapMs the longest wait for one @throws {Inconclusive} */
export function requirePeriod({ app: { period = Infinity } }: AppFile, gapMs: number): void {
  if (gapMs <= 1.5 * period + idleMs) return;
  throw new Inconclusive(
    'unit-differs',
    `the file has "period: ${exactDuration(period)}", but a job ran only after ${formatDuration(gapMs)}`,
    `Set under "app": period: ${Math.round(gapMs / 1000)}s`,
  );
}
