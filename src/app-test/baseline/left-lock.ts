/** A job that exits with its lock may mean to run once per lease, or may have failed to release it. */
import type { InstanceName } from '../../chaos/model/app-report.ts';
import type { Executor } from '../engine/executor.ts';
import { reliesOnSerial } from '../file/invariants.ts';
import type { TimingProfile } from '../instance/profile.ts';
import type { Testbed } from '../testbed/testbed.ts';
import { baselineRun } from './serial-sequences.ts';
import type { WarmUp } from './warm-up.ts';

/** Runs a second job after the first. If it waits for the lease to end, a serial run does the work twice. */
export async function withLeftLock(testbed: Testbed, first: WarmUp): Promise<WarmUp> {
  const { file } = testbed;
  const { scope, profile } = first;
  const { keepsLock, leaseMs = Infinity } = profile;
  const isOneJob = file.app.mode === 'job' && file.app.b === undefined;
  if (!keepsLock || !isOneJob || leaseMs >= file.app.timeout || !reliesOnSerial(file)) return first;
  const executor = baselineRun(testbed, { scope, profile }, 'left-lock');
  if (!(await executor.run(['A', 'B'], secondOutwaits))) return first;
  return { ...first, profile: { ...profile, keepsLock: false, outwaitsLock: true } };
}

async function secondOutwaits(executor: Executor): Promise<boolean> {
  await executor.start('A');
  await executor.finish();
  const { program, valve } = await executor.start('B');
  return (
    (await executor.waitFor(() => program.closed)) &&
    executor.tracker.grantsOf('B').length > 0 &&
    valve.trace.exchanges.some(({ busyRecord, queued }) => busyRecord !== undefined || queued)
  );
}

/** Whether a serial run goes on with its second instance, once `first` has finished. */
export function admitsSecond(
  { tracker }: Executor,
  { outwaitsLock = false }: TimingProfile,
  first: InstanceName,
): boolean {
  return outwaitsLock || tracker.heldBy(first).length === 0;
}
