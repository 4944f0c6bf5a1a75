/** How many more processes this machine could keep busy. */
import { availableParallelism, loadavg } from 'node:os';

/** At least 1. In a container, the load is that of the whole host, so the result errs on the low side. */
export function idleCores(cores = availableParallelism(), load = loadavg()[0] ?? 0): number {
  return Math.max(1, Math.round(cores - load));
}
