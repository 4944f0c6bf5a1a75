/** What somebody hears who waits while a lease is watched. */
import { formatDuration } from '../domain/duration.ts';

/** An observation of at least this length is announced, on a terminal or not. */
const timeoutMs = 5_000;

/**
 * Takes the progress of the watching, and shows it by `say`. Before a long watch that nobody asked
 * for by its length, one line by `tell` says how long it takes, and how to go without.
 */
export function leaseWatch(
  observe: number | 'auto' | 'off',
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
    say(`watching the lease: ${formatDuration(elapsedMs)} of ${formatDuration(totalMs)}…`);
  };
}
