/** The parsed options of `watch`. */
import type { Endpoint } from '../../../base/domain/target.ts';
import type { TargetOptions } from '../../../cli/target-options.ts';
import type { SampleOptions } from '../common/sample-option.ts';

export interface WatchOptions extends TargetOptions, SampleOptions {
  readonly all?: boolean;
  readonly pattern?: readonly string[];
  readonly convention?: readonly string[];
  /** Defaults to `screen` on a terminal, otherwise `jsonl`. */
  readonly output?: 'screen' | 'text' | 'jsonl';
  /** Kinds of change to print. */
  readonly kind?: readonly string[];
  /** Polling interval in ms. */
  readonly every: number;
  /** Maximum locks listed or reread per second. */
  readonly rate?: number;
  readonly limit: number;
  /** File to append changes to, or true for the recording of each context. */
  readonly record?: string | true;
  /** Where metrics are served. */
  readonly metrics?: Endpoint;
  /** File of history events to include in the metrics, or `-` for stdin. */
  readonly events?: string;
  /** PostgreSQL URL of the protected resource. The metrics count its rejected writes. */
  readonly resource?: string;
  /** Globs over lock names that define metric groups. */
  readonly metricsGroup?: readonly string[];
  /** Number of busiest locks per target to export by name. */
  readonly metricsTop: number;
  /** Duration of the watch in ms. */
  readonly for?: number;
}
