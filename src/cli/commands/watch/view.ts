/** What shows the looks of `watch`: lines, or a screen. */
import type { Backend } from '../../../locks/backend.ts';
import type { Watched } from '../../../locks/watch/watch-locks.ts';
import type { Io } from '../../io.ts';
import type { WatchOptions } from './options.ts';

/** Where the looks go: lines, or a screen. */
export interface WatchView {
  take(step: Watched): Promise<void>;
  /** A target went away, or is back. */
  trouble(backend: Backend, reason: string | undefined): void;
  /** Not every lock of the target is followed. */
  limited(backend: Backend): void;
  /** Keys of the locks that can be seen. */
  visible?(backend: Backend): Iterable<string>;
  /** Called however it ended. */
  end(): Promise<void>;
}

/** What a view is made for. */
export interface ViewPlace {
  readonly options: WatchOptions;
  readonly io: Io;
  readonly backends: readonly Backend[];
  /** Of the targets: of their contexts, or their URLs. As they may be printed. */
  readonly names: readonly string[];
  /** Ends the watch with success. */
  readonly stop: () => void;
}
