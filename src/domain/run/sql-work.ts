/** The user's own statements in a scenario (`resource.kind: sql`), and what a run records of them. */
import type { SourcePosition } from '../errors.ts';

export const workDatabases = ['postgres', 'mysql'] as const;
export type WorkDatabaseKind = (typeof workDatabases)[number];

export const situationServerFaults = [
  'lose-replica',
  'failover',
  'change-leader',
  'crash-primary',
  'freeze-primary',
  'lose-primary',
  'partition',
] as const;
/** The faults of generated scripts, in the order in which they run. */
export const situationFaults = ['pause', 'expiry', 'crash', ...situationServerFaults] as const;
export type SituationFault = (typeof situationFaults)[number];

/** The automatic control: the statements run without the lock, and with a constant token. */
export const noLockControl = 'no-lock';

export interface WorkStatement {
  /** `1` for an item of `work` with one statement; `2a`, `2b` … in a list. */
  readonly label: string;
  readonly text: string;
  readonly position: SourcePosition;
}

export interface SqlWork {
  /** The name in the file. All scripts that are generated from it share it. */
  readonly scenario: string;
  readonly file: string;
  readonly database: WorkDatabaseKind;
  /** Relative to the folder of `file`. */
  readonly setup: readonly { readonly path: string; readonly position: SourcePosition }[];
  /** Each item is one transaction. */
  readonly items: readonly (readonly WorkStatement[])[];
  /** Undefined selects all that apply. */
  readonly faults: readonly string[] | undefined;
  readonly invariantPositions: ReadonlyMap<string, SourcePosition>;
}

/** Identifies a generated script in plans and reports. */
export interface Situation {
  /** The name in the file. */
  readonly scenario: string;
  /** A `SituationFault`, or a fault of the context. Undefined if A and B work in turn. */
  readonly fault?: string | undefined;
}

export const statementOutcomes = ['committed', 'rolled-back', 'rejected', 'failed'] as const;

/** The `result` of a statement that rejects the work without an error. */
export const noRow = 'no row';

/** One statement that the database has answered. */
export interface StatementReport {
  readonly worker: string;
  readonly fence: string | null;
  readonly statement: string;
  readonly text: string;
  readonly outcome: (typeof statementOutcomes)[number];
  /** The number of rows and the values that later statements use, or the error. */
  readonly result: string;
}

/** `a` for the first statement of a transaction. */
export function statementLetter(index: number): string {
  return String.fromCodePoint(97 + index);
}

/**
 * The places at which a worker can stop, in order. `2a` is after the first statement of item 2, with
 * its transaction open. `2` is after the commit.
 */
export function stopsOf<Statement>(
  items: readonly (readonly Statement[])[],
): readonly Stop<Statement>[] {
  return items.flatMap((item, index) => [
    ...item.map((statement, at) => ({ name: `${index + 1}${statementLetter(at)}`, statement })),
    { name: String(index + 1), statement: undefined },
  ]);
}

export interface Stop<Statement> {
  readonly name: string;
  /** What the worker runs to get here. Undefined for a commit. */
  readonly statement: Statement | undefined;
}

/** In a `work` step, the name of the last stop. */
export const allWork = 'all';
