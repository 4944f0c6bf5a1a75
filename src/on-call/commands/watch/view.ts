/** The interface between `watch` and its views. */
import type { Backend } from '../../../locks/backend.ts';
import type { SampledLocks } from '../../triage/sampled-locks.ts';
import type { Watched } from '../../watch/watch-locks.ts';
import type { Io } from '../../../cli/io.ts';
import type { WatchOptions } from './options.ts';

/** Displays poll results as lines or on a screen. */
export interface WatchView {
  take(step: Watched): Promise<void>;
  /** Called when a target fails or recovers. */
  trouble(backend: Backend, reason: string | undefined): void;
  /** Called when the target has more locks than the limit. */
  limited(backend: Backend): void;
  /** Returns the keys of the visible locks. */
  visible?(backend: Backend): Iterable<string>;
  /** See `FollowOptions.restMs`. */
  restMs?(backend: Backend, key: string): number;
  /** Called on both success and failure. */
  end(): Promise<void>;
}

/** The inputs of a view. */
export interface ViewPlace {
  readonly options: WatchOptions;
  readonly io: Io;
  readonly backends: readonly Backend[];
  /** The context name or URL of each target, safe to print. */
  readonly names: readonly string[];
  /** The samples that were taken before the watch. */
  readonly sampled: SampledLocks;
  /** Ends the watch with success. */
  readonly stop: () => void;
}
