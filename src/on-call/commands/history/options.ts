/** The options of `history`. */
import type { TargetOptions } from '../../../cli/target-options.ts';

export interface HistoryOptions extends TargetOptions {
  readonly convention?: string;
  readonly limit?: number;
  /** A file of history events to show instead of the server's grants. */
  readonly events?: string;
  /** The server's own log, which is read instead of the server. */
  readonly serverLog?: string;
  /** The PostgreSQL URL of the protected resource, whose log is merged with the events. */
  readonly resource?: string;
  readonly headers: boolean;
  readonly output: string;
}

const maxTableRows = 1000;
/** A larger page is slow to zoom. */
const maxOnPage = 5000;

/** How many of the newest entries are printed. By default, JSON has all. */
export function rowLimit({ limit, output }: HistoryOptions): number {
  if (output === 'table') return limit ?? maxTableRows;
  return Math.min(limit ?? Infinity, output === 'html' ? maxOnPage : Infinity);
}
