/** Finds the leases that a worker keeps in a dependency, such as its job table, if the file declares no lock. */
import type { Undoing } from '../../chaos/recovery/undoing.ts';
import { resetServers, withStepsOf } from '../engine/reset.ts';
import type { Testbed } from '../testbed/testbed.ts';
import { leaseDatabases } from './fault-selection.ts';
import { findTask } from './find-task.ts';
import { warmUp } from './warm-up.ts';

/**
 * Names are only a guess, so a run must take such a lease, and release or renew it.
 * @param first a testbed of the same test, on which that run has taken place
 * @throws {Inconclusive}
 */
export async function withJobLeases(
  testbed: Testbed,
  undoing: Undoing,
  first?: Testbed,
): Promise<Testbed> {
  const { file, variables, systems, parseTarget } = testbed;
  for (const channel of leaseDatabases(testbed)) {
    if (first !== undefined && channel !== first.leaseChannel) continue;
    await resetServers(withStepsOf(testbed, { profile: undefined }));
    const target = parseTarget(variables[`${channel}.url`] ?? '');
    const leases = await systems
      .get(file.dependencies[channel]?.type ?? '')
      ?.openJobLeases?.(target);
    if (leases === undefined) continue;
    undoing.push(`leases in ${channel}`, async () => {
      await leases.close();
    });
    const leased = { ...testbed, store: leases.store, leaseChannel: channel };
    if (first !== undefined || (await usesLease(leased))) return leased;
  }
  return testbed;
}

async function usesLease(testbed: Testbed): Promise<boolean> {
  const worker = testbed.file.app.enqueue === undefined ? undefined : await findTask(testbed, 'A');
  const { profile, scope } = worker ?? (await warmUp(testbed, 'A'));
  if (testbed.store.tables !== undefined) return profile.releases.length > 0;
  return scope.guessed !== true && profile.releases.length + profile.renewals.length > 0;
}
