/** What one SQL statement does, in the same terms for every database. */
import type { SqlRequestFacts, WriteEffect, WrittenObject } from '../../proxy/facts.ts';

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

export interface StatementFacts {
  readonly kind: StatementKind;
  readonly savepoint?: string | undefined;
  readonly reads: readonly string[];
  readonly writes: readonly WrittenObject[];
  readonly verbs: SqlRequestFacts['verbs'];
  readonly calls: readonly string[];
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
  return { kind, savepoint, reads: [], writes: [], verbs: [], calls: [] };
}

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
