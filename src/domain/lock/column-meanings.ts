/** What the columns of a listing mean on one kind of lock service: same words, other sources. */

/** Columns whose meaning depends on where the lock is. */
export type ServedColumn = 'NAME' | 'STATE' | 'OWNER' | 'TTL' | 'HELD' | 'WAITERS' | 'FENCE';

/** One or two sentences for each, without a line break. */
export type ColumnMeanings = Readonly<Record<ServedColumn, string>>;
