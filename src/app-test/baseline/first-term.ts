/** The wait of a first run for a service that may keep its lock. */
import { formatDuration } from '../../base/domain/duration.ts';
import type { Executor } from '../engine/executor.ts';
import type { AppFile } from '../file/read.ts';
import type { Instance } from '../instance/instance.ts';
import { idleMs } from '../testbed/timing.ts';

/** A service that sends this many requests without a release is taken to keep its lock. */
const maxRequests = 5000;
/** Three runs of the rarest job show which requests belong together. */
const watchedPeriods = 3.5;

/** Also tells the user as soon as the hold has become long. @returns whether the run has shown enough of a term */
export function watchTerm(
  { completion, testbed }: Executor,
  { name, valve }: Instance,
): () => boolean {
  let hasNoted = false;
  return () => {
    if (valve.trace.exchanges.length > maxRequests) return true;
    const held = completion.watch.grantsOf(name).find(({ toMs }) => toMs === undefined);
    if (held === undefined) return false;
    const [heldMs, watchMs] = [performance.now() - held.fromMs, watchMsOf(testbed.file, held)];
    if (heldMs >= idleMs && !hasNoted) {
      hasNoted = true;
      const limit = formatDuration(watchMs);
      testbed.onProgress(`watching for up to ${limit} whether the service releases its lock`);
    }
    return heldMs >= watchMs;
  };
}

/**
 * Only the whole of `app.timeout` shows that a service is a leader, unless the file says so and gives its period.
 * The watch outlasts the lease, so that it shows whether the leader renews it.
 */
function watchMsOf(
  { app: { unit, period, timeout } }: AppFile,
  { leaseMs = 0 }: { readonly leaseMs?: number | undefined },
): number {
  if (unit !== 'term' || period === undefined) return timeout;
  return Math.min(timeout, Math.max(watchedPeriods * period, leaseMs + period) + idleMs);
}
