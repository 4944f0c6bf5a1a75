/** Finds the leases that a worker keeps in a dependency, such as its job table, if the file declares no lock. */
import type { Undoing } from '../../chaos/recovery/undoing.ts';
import { resetServers, withStepsOf } from '../engine/reset.ts';
import type { Testbed } from '../testbed/testbed.ts';
import { leaseDatabases } from './fault-selection.ts';
import { declaredTask } from './find-task.ts';
import { warmUp, type WarmUp } from './warm-up.ts';

export interface JobLeases {
  readonly testbed: Testbed;
  /** The run of A that showed the leases. The baselines need not repeat it. */
  readonly firstRun?: WarmUp;
}

/** Names are only a guess, so a run must take such a lease, and release or renew it. @throws {Inconclusive} */
export async function findJobLeases(testbed: Testbed, undoing: Undoing): Promise<JobLeases> {
  for (const channel of leaseDatabases(testbed)) {
    const leased = await withLeasesIn(channel, testbed, undoing);
    if (leased.leaseChannel === undefined) continue;
    const firstRun = (await declaredTask(leased, 'A')) ?? (await warmUp(leased, 'A'));
    if (usesLease(leased, firstRun)) return { testbed: leased, firstRun };
  }
  return { testbed };
}

/** @returns the testbed as it is, unless that dependency can have leases @throws {Inconclusive} */
export async function withLeasesIn(
  channel: string | undefined,
  testbed: Testbed,
  undoing: Undoing,
): Promise<Testbed> {
  if (channel === undefined) return testbed;
  const { file, variables, systems, parseTarget } = testbed;
  await resetServers(withStepsOf(testbed, { profile: undefined }));
  const target = parseTarget(variables[`${channel}.url`] ?? '');
  const leases = await systems.get(file.dependencies[channel]?.type ?? '')?.openJobLeases?.(target);
  if (leases === undefined) return testbed;
  undoing.push(`leases in ${channel}`, async () => {
    await leases.close();
  });
  return { ...testbed, store: leases.store, leaseChannel: channel };
}

function usesLease({ store }: Testbed, { profile, scope }: WarmUp): boolean {
  if (store.tables !== undefined) return profile.releases.length > 0;
  return scope.guessed !== true && profile.releases.length + profile.renewals.length > 0;
}
