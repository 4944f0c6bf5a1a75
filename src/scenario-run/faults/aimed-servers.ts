/** Limits a network fault to some of the independent servers: `servers: [4, 5]`. */
import { z } from 'zod';
import type { ServiceProxy } from '../../chaos/proxy/proxy.ts';
import type { FaultContext } from './fault.ts';
import type { FaultPlace } from '../../chaos/server-faults/fault.ts';

/** 1-based positions in the target. Options are scalars, so the list is stored as `4,5`. */
export const serversOption = {
  servers: z
    .array(z.int().min(1).max(99))
    .min(1)
    .transform((numbers) => numbers.join(','))
    .optional(),
};

/** Returns the reason why the `servers` option cannot be used on this target, if any. */
export function cannotAim(
  { kind, support }: FaultPlace,
  { servers }: FaultContext['options'],
): string | undefined {
  if (servers === undefined || support.independentKinds?.includes(kind) === true) return undefined;
  return 'selecting servers by number requires a Redlock target';
}

/** Returns the worker's proxies to the selected servers, or to all servers by default. */
export function aimedProxies({
  worker: { proxies },
  options,
}: FaultContext): readonly ServiceProxy[] {
  const { servers } = options;
  if (servers === undefined) return proxies.service;
  const numbers = String(servers).split(',').map(Number);
  return proxies.service.filter((_, index) => numbers.includes(index + 1));
}
