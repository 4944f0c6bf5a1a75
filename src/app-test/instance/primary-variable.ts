/** `${lock.primary}` at the start of an instance or a step. A failover changes it. */
import { displayEndpoint } from '../../base/domain/target.ts';
import { lockChannel } from '../../chaos/model/app-report.ts';
import { primaryVariable, variablesUnder, type Variables } from '../file/templates.ts';
import type { Proxies } from '../network/routes.ts';
import type { Testbed } from '../testbed/testbed.ts';

/** @returns no variable if the file does not use it, or if the first seed is the primary */
export async function currentPrimary(
  { file: { app, prepare, setup, invariants }, lock }: Testbed,
  proxies: Proxies | undefined,
): Promise<Variables> {
  if (!variablesUnder([app, prepare, setup, invariants]).includes(primaryVariable)) return {};
  const primary = await lock?.findPrimary?.();
  if (primary === undefined) return {};
  const address = proxies?.get(lockChannel)?.proxyAt(primary) ?? primary;
  return { [primaryVariable]: displayEndpoint(address) };
}
