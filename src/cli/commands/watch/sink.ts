/** One place where the looks of `watch` go. */
import type { Backend } from '../../../locks/backend.ts';
import type { Watched } from '../../../locks/watch/watch-locks.ts';

/** Takes every look, whatever is shown of it. */
export interface WatchSink {
  take(step: Watched): void;
  /** A target went away, or is back. */
  trouble?(backend: Backend, reason: string | undefined): void;
  end(): Promise<void>;
}
