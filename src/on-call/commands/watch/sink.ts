/** A destination for the poll results of `watch`. */
import type { Backend } from '../../../locks/backend.ts';
import type { Watched } from '../../watch/watch-locks.ts';

/** Receives every poll result, regardless of what the view shows. */
export interface WatchSink {
  take(step: Watched): void;
  /** Called when a target fails or recovers. */
  trouble?(backend: Backend, reason: string | undefined): void;
  end(): Promise<void>;
}
