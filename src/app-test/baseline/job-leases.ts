/** Finds the leases that a worker keeps in its job table, if the file declares no lock. */
import type { Undoing } from '../../chaos/recovery/undoing.ts';
import { resetServers } from '../engine/reset.ts';
import type { Testbed } from '../testbed/testbed.ts';
import { leaseDatabases } from './fault-selection.ts';
import { warmUp } from './warm-up.ts';

/** Column names are only a guess, so a run must take such a lease and release it. @throws {Inconclusive} */
export async function withJobLeases(testbed: Testbed, undoing: Undoing): Promise<Testbed> {
  const { file, variables, systems, parseTarget } = testbed;
  for (const channel of leaseDatabases(testbed)) {
    await resetServers(testbed);
    const target = parseTarget(variables[`${channel}.url`] ?? '');
    const store = await systems
      .get(file.dependencies[channel]?.type ?? '')
      ?.openJobLeases?.(target);
    if (store === undefined) continue;
    undoing.push(`leases in ${channel}`, () => {
      store.close();
      return Promise.resolve();
    });
    const leased = { ...testbed, store, leaseChannel: channel };
    if ((await warmUp(leased, 'A')).profile.releases.length > 0) return leased;
  }
  return testbed;
}
