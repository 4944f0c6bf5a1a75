/** What one SQL statement does, in the same terms for every database. */
import type { RowScope, SqlRequestFacts, WriteEffect } from '../../../chaos/proxy/facts.ts';

/**
 * - `snapshot`: it begins a transaction and takes its snapshot
 * - `session`: it changes a setting
 * - `program`: it runs code that its text does not show, or it could not be parsed
 */
export type StatementKind =
  | 'query'
  | 'write'
  | 'schema'
  | 'program'
  | 'session'
  | 'begin'
  | 'snapshot'
  | 'commit'
  | 'rollback'
  | 'savepoint'
  | 'release'
  | 'rollback-to';

/** The text of a literal, the index of a parameter, or undefined for any other expression. */
export type Operand = string | number | undefined;
export type Equality = readonly [column: string, values: readonly Operand[]];

/** A longer list of values or rows is not followed. */
export const maxListedValues = 100;

/** One place at which a statement names a table. */
export interface TableMention extends Omit<RowScope, 'equal'> {
  readonly schema: string | undefined;
  /** Each of its rows satisfies all of these. */
  readonly equal: readonly Equality[];
  /** It can neither change nor delete a row that exists. */
  readonly onlyAdds?: boolean;
  /** A WITH clause defines this name. */
  readonly isDerived?: boolean;
}

export interface StatementFacts {
  readonly kind: StatementKind;
  readonly savepoint?: string | undefined;
  readonly tables: readonly TableMention[];
  /** The reader did not understand all of it, so it may use any table. */
  readonly isUnsure?: boolean;
  /** It locks whole tables, which can block even a plain read. */
  readonly locksTables?: boolean;
  /**
   * Set if it changes no data, unless a function does.
   * - `read`: a plain query
   * - `lock`: a query that locks rows
   * - `control`: it affects only its transaction, its locks or settings
   */
  readonly form?: 'read' | 'lock' | 'control' | undefined;
  /** Apart from its tables and functions, it concerns only its own session. */
  readonly staysInSession?: boolean;
  /** The isolation level that it selects, such as `read committed`, or `unknown`. */
  readonly isolation?: string | undefined;
  readonly verbs: SqlRequestFacts['verbs'];
  readonly calls: readonly string[];
  /** It names the schema of a function, which is then not the built-in one of that name. */
  readonly callsInSchema?: boolean;
  /** It calls a function that may write. */
  readonly callsWriter?: boolean;
  /** Every function that it calls is built in, and changes no data, sequence, lock or setting. */
  readonly callsOnlyPure?: boolean;
  /** It only fetches from a cursor, or closes it. */
  readonly followsCursor?: boolean;
  /**
   * What the number of rows in its reply shows. By default, whether it wrote.
   * - `nothing`: it may write rows that are not counted
   * - `too-few`: it writes even if the number is 0
   */
  readonly count?: 'nothing' | 'too-few' | undefined;
}

/** Whether a call of the function with this name may write data. */
export type MayWrite = (name: string) => boolean;

export function statementOfKind(kind: StatementKind, savepoint?: string): StatementFacts {
  return { kind, savepoint, tables: [], verbs: [], calls: [] };
}

/** It affects only its own session, as a setting does. */
export const sessionStatement: StatementFacts = {
  ...statementOfKind('session'),
  form: 'control',
  staysInSession: true,
};

/** Whether a reply without rows leaves it open if the statement wrote. */
export function isUnreported({ kind, callsWriter, count }: StatementFacts): boolean {
  return kind === 'program' || kind === 'schema' || callsWriter === true || count === 'nothing';
}

/** @param matchedRows those that it inserted, deleted, or found to update */
export function effectOf(statement: StatementFacts, matchedRows: number): WriteEffect {
  if (statement.count === 'too-few') return 'wrote';
  if (matchedRows > 0 && statement.kind !== 'query' && statement.count !== 'nothing')
    return 'wrote';
  return isUnreported(statement) ? 'unknown' : 'wrote-nothing';
}

export function isWritten({ use }: Pick<TableMention, 'use'>): boolean {
  return use !== 'read' && use !== 'join';
}

/** Whether the first of these commits or rolls back the whole transaction. */
export function endsTransaction([first]: readonly StatementFacts[] = []): boolean {
  return first?.kind === 'commit' || first?.kind === 'rollback';
}

/** Whether a connection may keep one snapshot for a transaction, once it has sent these statements. */
export function keepsSnapshotAfter(
  statements: readonly StatementFacts[],
  before: boolean,
): boolean {
  const level = statements.findLast(({ isolation }) => isolation !== undefined)?.isolation;
  return level === undefined ? before : !level.startsWith('read ');
}

/** Whether a function is known to change nothing, without the catalog of a server. */
export function isHarmlessFunction(name: string): boolean {
  return /^(?:cast|count|sum|min|max|avg|coalesce|now|version|pg_sleep|sleep|loread|lo_tell(?:64)?|lo_lseek(?:64)?|lo_close|ifnull|database|utc_timestamp|unix_timestamp|clock_timestamp)$/.test(
    name,
  );
}
