/** What commander hands to the action of `watch`. */
import type { MetricsPlace } from '../../../locks/metrics/serve-metrics.ts';
import type { TargetOptions } from '../../target-options.ts';

export interface WatchOptions extends TargetOptions {
  readonly all?: boolean;
  readonly pattern?: readonly string[];
  readonly convention?: readonly string[];
  /** Undefined: a screen on a terminal, lines of JSON elsewhere. */
  readonly output?: 'screen' | 'text' | 'jsonl';
  /** Kinds of change to tell. */
  readonly kind?: readonly string[];
  /** Between two looks at a lock, in ms. */
  readonly every: number;
  /** Locks listed and read again per second. */
  readonly rate?: number;
  readonly limit: number;
  /** File that what changes is appended to. */
  readonly record?: string;
  /** Where metrics are served. */
  readonly metrics?: MetricsPlace;
  /** File of history events, or `-`: counted with the metrics. */
  readonly events?: string;
  /** PostgreSQL of the protected resource: its refusals are counted with the metrics. */
  readonly resource?: string;
  /** Globs over names: groups of metrics. */
  readonly metricsGroup?: readonly string[];
  /** Hot locks told by name, of each target. */
  readonly metricsTop: number;
  /** Ends after so many ms. */
  readonly for?: number;
}
