/** Faults of a worker's routes that may be aimed at some of the independent servers: `servers: [4, 5]`. */
import { z } from 'zod';
import type { ServiceProxy } from '../../proxy/proxy.ts';
import type { FaultContext, FaultPlace } from './fault.ts';

/** Servers by their number in the target. Options are plain values: it travels as `4,5`. */
export const serversOption = {
  servers: z
    .array(z.int().min(1).max(99))
    .min(1)
    .transform((numbers) => numbers.join(','))
    .optional(),
};

/** Why it cannot be aimed at some servers there; undefined: it can, or is not. */
export function cannotAim(
  { kind, support }: FaultPlace,
  { servers }: FaultContext['options'],
): string | undefined {
  if (servers === undefined || support.independentKinds?.includes(kind) === true) return undefined;
  return 'only Redlock has independent servers';
}

/** The worker's proxies that it concerns: to the servers it names, or to all. */
export function aimedProxies({
  worker: { proxies },
  options,
}: FaultContext): readonly ServiceProxy[] {
  const { servers } = options;
  if (servers === undefined) return proxies.service;
  const numbers = String(servers).split(',').map(Number);
  return proxies.service.filter((_, index) => numbers.includes(index + 1));
}
