/** Lets the generated scenarios of a run share their temporary servers, instead of starting them for each. */
import type { Deployment, DeploymentDriver } from '../../chaos/drivers/driver.ts';
import type { TargetKind } from '../../base/domain/target.ts';

/** A scenario with a server fault asks for a number of servers, and still gets its own. */
export function sharingServers(
  driver: DeploymentDriver,
): DeploymentDriver & { close(): Promise<void> } {
  const shared = new Map<TargetKind, Promise<Deployment>>();
  return {
    ...driver,
    async open(kind, members, ...rest) {
      if (members > 0) return driver.open(kind, members, ...rest);
      const deployment = shared.get(kind) ?? driver.open(kind, members, ...rest);
      shared.set(kind, deployment);
      return { ...(await deployment), close: () => Promise.resolve() };
    },
    async close() {
      for (const opened of await Promise.allSettled(shared.values()))
        if (opened.status === 'fulfilled') await opened.value.close();
    },
  };
}
