/** The user's own statements in a scenario (`resource.kind: sql`), and what a run records of them. */
import type { SourcePosition } from '../../base/domain/errors.ts';

export const workDatabases = ['postgres', 'mysql'] as const;
export type WorkDatabaseKind = (typeof workDatabases)[number];

/** The automatic control: the statements run without the lock, and with a constant token. */
export const noLockControl = 'no-lock';

export interface WorkStatement {
  /** `1` for an item of `work` with one statement; `2a`, `2b` … in a list; `refund.1` in a named operation. */
  readonly label: string;
  readonly text: string;
  readonly position: SourcePosition;
}

/** What a holder does under the lock. */
export interface WorkOperation<Statement = WorkStatement> {
  /** Undefined if `work` is a list. */
  readonly name: string | undefined;
  /** Each item is one transaction. */
  readonly items: readonly (readonly Statement[])[];
}

export const noRowRules = ['reject', 'continue'] as const;

export interface SqlWork {
  /** The name in the file. All scenarios that are generated from it share it. */
  readonly scenario: string;
  readonly file: string;
  readonly database: WorkDatabaseKind;
  /** Relative to the folder of `file`. */
  readonly setup: readonly { readonly path: string; readonly position: SourcePosition }[];
  readonly operations: readonly WorkOperation[];
  /** What a worker does after an unmarked statement that finds no row. */
  readonly noRow: (typeof noRowRules)[number];
  /** How often a worker repeats a transaction that the database has aborted. */
  readonly retries: number;
  /** The longest time that passes at a takeover, if the file limits it. */
  readonly maxPauseMs: number | undefined;
  /** Undefined selects the default faults that apply. */
  readonly faults: readonly string[] | undefined;
  readonly invariantPositions: ReadonlyMap<string, SourcePosition>;
  /** The statements and queries in which YAML has joined a line to a `--` comment. */
  readonly foldedComments: readonly SourcePosition[];
}

/** Identifies a generated scenario in plans and reports. */
export interface SituationId {
  /** The name in the file. */
  readonly scenario: string;
  /** One of `statementFaults`, or a fault of the context. Undefined if A and B work in turn. */
  readonly fault?: string | undefined;
}

/**
 * What a fault lets the two holders do:
 * - `turns`: the second works after the first
 * - `overlap`: both work at once
 * - `crash`: the first stops for good, and the second works
 * - `alone`: the second is refused
 */
export type HolderRelation = 'turns' | 'overlap' | 'crash' | 'alone';

/** What happens to the first holder when the others begin. */
export interface Takeover {
  /** The time that has passed at the first turn of the last holder. */
  readonly elapsedMs: number;
  /** The part of it that has passed at the first turn of the second holder. Default: 1. */
  readonly earlyShare?: number | undefined;
  /** Its session ends, if that holds an advisory lock. */
  readonly endsSession?: boolean | undefined;
  /** The operation that another worker finishes before the first turn. */
  readonly prelude?: string | undefined;
}

/** The errors with which a database refuses valid work. */
export const rejectionKinds = [
  'deadlock',
  'serialization',
  'duplicate-key',
  'constraint',
  'lock-busy',
  'raised',
] as const;
export type WorkRejection = (typeof rejectionKinds)[number];
/** Programs repeat a transaction after these. */
export const abortKinds: readonly WorkRejection[] = ['deadlock', 'serialization'];

/** `unfinished`: the fault had another outcome the second time, or its scenario did not end. */
type Confirmation = 'confirmed' | 'contradicted' | 'unfinished';

/** The orders of one fault, which ran on the database alone. */
export interface OrdersReport {
  readonly relation: HolderRelation;
  /** As they were granted. Empty for a lock without tokens. */
  readonly tokens: readonly string[];
  readonly count: number;
  /** Each of the others is equivalent to one of these. */
  readonly ran?: number | undefined;
  /** Not in `count`. They were left after every invariant was violated, or after the run had ended. */
  readonly skipped?: number | undefined;
  readonly violated: number;
  /** In the orders that ran. */
  readonly errors?: Readonly<Partial<Record<WorkRejection, number>>> | undefined;
  readonly retries?: number | undefined;
  /** The orders in which the first holder lost an advisory lock with its session. */
  readonly sessionsEnded?: number | undefined;
  /** The longest time that passed at a takeover. */
  readonly maxPauseMs?: number | undefined;
  /** The kinds of order that were left out, each with its reason. */
  readonly leftOut?: readonly string[] | undefined;
  /** If false, each holder was interrupted at most once. */
  readonly isExhaustive: boolean;
  /** The statements that stopped a holder because they found no row, or returned false. */
  readonly guards: readonly string[];
  /** The operations that have nothing to do after `setup` or a prelude, and so were never the victim. */
  readonly dependent: readonly string[];
  /** The time that passed for the statements at a takeover, if their results depend on it. */
  readonly elapsedMs?: number | undefined;
  readonly firstViolation?:
    | {
        readonly title: string;
        readonly order: string;
        /** About the shortest pause with which this order violates, if it needs one. */
        readonly pauseMs?: number | undefined;
        readonly confirmation: Confirmation;
      }
    | undefined;
}

type StatementOutcome = 'committed' | 'rolled-back' | 'rejected' | 'failed';

/** Each is the `result` of a statement that rejects the work without an error. */
export const noRow = 'no row';
export const falseResult = 'false';
export const sessionEnded = 'its session has ended';

/** One statement that the database has answered. */
export interface StatementReport {
  readonly worker: string;
  readonly fence: string | null;
  readonly statement: string;
  readonly text: string;
  readonly outcome: StatementOutcome;
  /** The number of rows and the values that later statements use, or the error. */
  readonly result: string;
  /** The rows that it returned or matched, if the database counts them. */
  readonly rowCount?: number | undefined;
  readonly error?: WorkRejection | undefined;
  /** It was seen to wait for a lock of the database, so it began earlier than its place in the list. */
  readonly waited?: boolean | undefined;
  /** The value of each `${name}`, as an SQL literal. */
  readonly values?: Readonly<Record<string, string>> | undefined;
  /** Its keywords are those of a write, or it is marked as external. */
  readonly writes?: boolean | undefined;
  /** Set in the last statement of a committed transaction: the number of statements and commits before that commit. */
  readonly commitPosition?: number | undefined;
}

export function countWithCommits(statements: readonly StatementReport[]): number {
  return statements.length + statements.filter((one) => one.commitPosition !== undefined).length;
}

/** The statements and the commits in their order. A commit has the last statement of its transaction. */
export function withCommits(
  statements: readonly StatementReport[],
): readonly { readonly statement: StatementReport; readonly isCommit: boolean }[] {
  const all = statements.map((statement) => ({ statement, isCommit: false }));
  const commits = statements
    .flatMap((statement) =>
      statement.commitPosition === undefined ? [] : { statement, at: statement.commitPosition },
    )
    .sort((a, b) => a.at - b.at);
  for (const { statement, at } of commits) all.splice(at, 0, { statement, isCommit: true });
  return all;
}

/** `a` for the first statement of a transaction. */
export function statementLetter(index: number): string {
  return String.fromCodePoint(97 + index);
}

/**
 * The places at which a worker can stop, in order. `2a` is after the first statement of item 2, with
 * its transaction open. `2` is after the commit.
 */
export function stopsOf<Statement>({
  name,
  items,
}: WorkOperation<Statement>): readonly Stop<Statement>[] {
  return items.flatMap((item, index) => [
    ...item.map((statement, at) => ({
      name: itemName(name, index) + statementLetter(at),
      statement,
    })),
    { name: itemName(name, index), statement: undefined },
  ]);
}

export function itemName(operation: string | undefined, index: number): string {
  return operation === undefined ? String(index + 1) : `${operation}.${index + 1}`;
}

/** What a `work` step can name. The name of an operation stands for its last stop. */
export function stopNames(operations: readonly WorkOperation<unknown>[]): readonly string[] {
  return operations.flatMap((one) =>
    stopsOf(one)
      .map(({ name }) => name)
      .concat(one.name ?? []),
  );
}

export function allStatements<Statement>({
  operations,
}: {
  readonly operations: readonly WorkOperation<Statement>[];
}): readonly Statement[] {
  return operations.flatMap(({ items }) => items.flat());
}

export interface Stop<Statement> {
  readonly name: string;
  /** What the worker runs to get here. Undefined for a commit. */
  readonly statement: Statement | undefined;
}

/** In a `work` step, the name of the last stop. */
export const allWork = 'all';
