/** Progress messages for a lease observation. */
import { formatDuration } from '../../../base/domain/duration.ts';
import type { ObservationWindow } from '../../../locks/model/lease.ts';

/** An observation of at least this length is announced, on a terminal or not. */
const timeoutMs = 5_000;

/**
 * Returns a progress callback that prints through `say`. Before a long automatic observation,
 * `tell` prints its duration and how to skip it.
 */
export function leaseWatch(
  observe: ObservationWindow | 'off',
  say: (text: string) => void,
  tell: (line: string) => void,
): (elapsedMs: number, totalMs: number) => void {
  let reported = observe !== 'auto';
  return (elapsedMs, totalMs) => {
    if (!reported && totalMs >= timeoutMs) {
      tell(
        `fencepost: watching the lease for a renewal, up to ${formatDuration(totalMs)}; --observe off skips it`,
      );
    }
    reported = true;
    const left = formatDuration(totalMs - elapsedMs);
    say(`watching the lease: ${left} left of ${formatDuration(totalMs)}…`);
  };
}
