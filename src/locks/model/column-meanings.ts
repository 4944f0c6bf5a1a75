/** The meaning of the listing columns on each kind of lock service. */

/** Columns whose meaning depends on the lock service. */
export type ServedColumn = 'NAME' | 'STATE' | 'OWNER' | 'TTL' | 'HELD' | 'WAITERS' | 'FENCE';

/** One or two sentences for each, without a line break. */
export type ColumnMeanings = Readonly<Record<ServedColumn, string>>;
