/** What a run left behind and told its callers. It has digests in place of values, and no conclusions. */
import { type AppFaultName, isUnder } from '../../chaos/model/app-faults.ts';
import type { InstanceName } from '../../chaos/model/app-report.ts';
import type { WrittenObject } from '../../chaos/proxy/facts.ts';
import type { KeyOrigin } from '../../base/domain/sql/columns.ts';
import { testTraitsOf } from '../../chaos/fault-table/table.ts';

/** A value, as `cells.ts` encodes it. */
export type EncodedCell = string | null;
export type EncodedRow = Readonly<Record<string, EncodedCell>>;

/** How a table differs from the rows that every run begins with. An update removes and adds a row. */
export interface TableChange {
  readonly channel: string;
  /** A table, or the masked name of Redis keys or HTTP requests. */
  readonly name: string;
  /** The table belongs to the recognized lock. */
  readonly isLock?: boolean | undefined;
  /** That is a guess: the acquire only names these keys, as it does a fencing counter or a reserved stock. */
  readonly mayBeData?: boolean | undefined;
  /** The table has or had a Redis key without a TTL. */
  readonly persists?: boolean | undefined;
  /** The columns that hold keys, each with the column in which its keys originate. */
  readonly keys?: Readonly<Record<string, KeyOrigin>> | undefined;
  readonly added: readonly EncodedRow[];
  readonly removed: readonly EncodedRow[];
}

/** Whether it is known, and not only guessed, that the table belongs to the lock. */
export function isSurelyLock({
  isLock,
  mayBeData,
}: Pick<TableChange, 'isLock' | 'mayBeData'>): boolean {
  return isLock === true && mayBeData !== true;
}

/** The requests of one kind that were committed, or may have been. */
export interface RecordedWrite {
  readonly channel: string;
  readonly signature: string;
  readonly count: number;
  readonly effect: 'wrote' | 'unknown';
  /** Absent if the request may write objects that it does not name. */
  readonly objects?: readonly WrittenObject[] | undefined;
  /**
   * - `start-up`: sent before the trigger
   * - `before-lock`: sent before the operation first asked for the lock
   * - `acquire`: the request asks for the lock
   * - `lock`: the request names nothing but the lock
   */
  readonly role: 'start-up' | 'before-lock' | 'acquire' | 'lock' | 'data';
  /** The caller already had its answer. */
  readonly afterAnswer: boolean;
  /** A timer sends the request whether or not there is work. */
  readonly recurs?: boolean | undefined;
  /** The request replaces data of an object from which the operation had read some. */
  readonly followsRead?: boolean | undefined;
}

/** What the caller of an operation sees. */
export interface CallerOutcome {
  /**
   * - `none`: nobody gets an answer, as from a worker
   * - `broken`: the process died, or closed the connection
   */
  readonly kind: 'exit' | 'status' | 'broken' | 'none';
  readonly code?: number | undefined;
  readonly location?: EncodedCell | undefined;
  /** The fields of a JSON body, or one field for plain text. */
  readonly body?: readonly EncodedRow[] | undefined;
  /** A digest of the words of an HTML body. `serial` does not compare it, but it can show a refusal. */
  readonly page?: string | undefined;
}

export interface OperationRecord {
  readonly outcome: CallerOutcome;
  /** The responses to `after`, if its caller has sent that. */
  readonly after?: readonly EncodedRow[] | undefined;
  readonly writes: readonly RecordedWrite[];
  /** The operation asked for a lock that was busy, and did not get it later. */
  readonly refusedLock: boolean;
  /** The process died, whatever its caller was told. */
  readonly crashed: boolean;
  /** The programming error that ended the process, such as `TypeError`. */
  readonly runtimeError?: string | undefined;
  /** Equal for operations that sent the same requests. */
  readonly path?: string | undefined;
  /** A digest of the rows that each plain query returned, by its point. Only explanations use it. */
  readonly reads?: Readonly<Record<string, string>> | undefined;
}

export interface RunResult {
  /** The start and end of the run. The times in its data are compared relative to these. */
  readonly fromEpochMs: number;
  readonly toEpochMs: number;
  readonly operations: Readonly<Partial<Record<InstanceName, OperationRecord>>>;
  /** Absent if the data was not read. */
  readonly changes?: readonly TableChange[] | undefined;
  /** The Redis keys, other than locks, whose expiry the server reported during the run. */
  readonly expired?: readonly Pick<TableChange, 'channel' | 'name'>[] | undefined;
  /** The length of a trial's real pause, or of the wait between the operations of a serial run. */
  readonly pausedMs?: number | undefined;
  /** Only for a trial that violated one of the user's own invariants. */
  readonly unnamed?: UnnamedData | undefined;
}

/** The writes of both instances. */
export function writesIn({ operations }: RunResult): readonly RecordedWrite[] {
  return Object.values(operations).flatMap(({ writes }) => writes);
}

/** The entries of `ignore` whose data none of the violated invariants names. */
export interface UnnamedData {
  readonly ignore: readonly string[];
  /** Each of those invariants names the data that it reads. A script or a view does not. */
  readonly isUnread: boolean;
}

/** The instances that ran, one after the other. */
export type SerialOrder = '' | InstanceName | 'AB' | 'BA';

export interface SerialRun extends RunResult {
  readonly order: SerialOrder;
  /** One process got both triggers. */
  readonly oneProcess?: boolean | undefined;
  /** The counters had been advanced, so that each generated ID is a number that occurs nowhere else. */
  readonly advanced?: boolean | undefined;
  /** The second operation began only when these keys had expired, and `pausedMs` had passed. */
  readonly afterExpiryOf?: RunResult['expired'];
}

export interface SerialRule {
  readonly name: string;
  readonly ignore: readonly string[];
  /** The entries of `ignore` that fencepost added, because only a new process declares those tables or keys. */
  readonly declared?: readonly string[];
  /** Those that it added for the columns of a queue. */
  readonly queueColumns?: readonly string[];
  /** Those that a run with advanced counters has shown to be fencing tokens, and their counters. */
  readonly provenTokens?: readonly string[];
  /** Those that it only guessed to be fencing tokens, or no work of a tick. A difference there is inconclusive. */
  readonly tokens?: readonly string[];
  readonly incidental?: readonly string[];
  /** The keys whose expiry is meant to let the work happen again. */
  readonly cooldowns?: readonly string[] | undefined;
  /** fencepost added it beside the file's own invariants. A difference is then inconclusive. */
  readonly isAdded?: boolean | undefined;
  readonly under: readonly AppFaultName[];
  readonly bodies: boolean;
}

/** Everything that the verdict of a trial depends on, apart from the trial's own record. */
export interface BaselineRecord {
  readonly serial: readonly SerialRule[];
  /** The names of the `no-errors` invariants. */
  readonly noErrors: readonly string[];
  /** A and B are the same operation. */
  readonly symmetric: boolean;
  readonly lock: 'recognized' | 'guessed' | 'none';
  /** The signatures of the requests that renew the lock. */
  readonly renewals: readonly string[];
  /** The signatures of the requests that only a leader sends, periodically. */
  readonly leaderWork: readonly string[];
  /** The channels whose data is read. A database has the names of its tables. */
  readonly compared: Readonly<Record<string, readonly string[] | 'all'>>;
  readonly runs: readonly SerialRun[];
  /**
   * The serial runs with `afterExpiryOf`. They may differ from `runs`, so they do not show which values are
   * generated.
   */
  readonly spacedRuns?: readonly SerialRun[] | undefined;
}

export function tableId(channel: string, name: string): string {
  return `${channel} ${name}`;
}

export function instancesOf(order: SerialOrder): readonly InstanceName[] {
  return Array.from(order) as InstanceName[];
}

/** The columns that tell the rows of a table apart, as far as a record shows them. */
export function identityColumns(
  table: Pick<TableChange, 'name' | 'keys'>,
  row: EncodedRow,
): readonly string[] {
  const own = Object.entries(table.keys ?? {}).filter(
    ([column, origin]) => origin.table === table.name && origin.column === column,
  );
  return own.length > 0 ? own.map(([column]) => column) : Object.keys(row).slice(0, 1);
}

export function guessedNames({ tokens = [], incidental = [] }: SerialRule): readonly string[] {
  return [...tokens, ...incidental];
}

/** The rule that a trial must satisfy to pass. */
export function withoutGuesses(rule: SerialRule): SerialRule {
  const guessed = guessedNames(rule);
  return { ...rule, ignore: rule.ignore.filter((name) => !guessed.includes(name)) };
}

/** The rules that are checked under any of these faults. */
export function rulesUnder(rules: readonly SerialRule[], faults: readonly string[]): SerialRule[] {
  return rules.filter((rule) => faults.some((fault) => isUnder(rule, fault)));
}

/** After a fault that can abort the work, the data is compared even if a difference is no violation. */
export function comparesData(rules: readonly SerialRule[], faults: readonly string[]): boolean {
  const aborts = faults.some((fault) => testTraitsOf(fault).aborts !== undefined);
  return (aborts ? rules : rulesUnder(rules, faults)).length > 0;
}
