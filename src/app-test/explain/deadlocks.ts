/** Explains a deadlock in a database: which statement holds the lock that each instance waits for. */
import type { InstanceName } from '../../chaos/model/app-report.ts';
import type { RecordedRequest, TrialRecord } from '../record/trial.ts';
import { accessesIn, objectName, Overlaps, type Access } from './accesses.ts';
import { anomalyOf, nameOf, causedBy, type Diagnosis } from './diagnosis.ts';
import { objectOf } from '../verdict/tables.ts';

interface Waiter {
  /** The statement that waits. */
  readonly wanted: Access;
  /** The earlier statements of the same transaction. */
  readonly earlier: readonly Access[];
}

/**
 * @param endMs when the database ended the deadlock
 * @returns undefined unless both instances wait for rows
 */
export function diagnoseDeadlock(
  record: TrialRecord,
  endMs: number | undefined,
): Diagnosis | undefined {
  const [a, b] = [waiterOf(record, 'A', endMs), waiterOf(record, 'B', endMs)];
  if (a === undefined || b === undefined) return undefined;
  const overlaps = new Overlaps(record);
  const blocking = (own: Waiter, other: Waiter): readonly Access[] =>
    own.earlier.filter(
      (one) =>
        overlaps.doubt({ ...one, sets: undefined }, { ...other.wanted, sets: undefined }) !==
        undefined,
    );
  const [ofA, ofB] = [blocking(a, b), blocking(b, a)];
  const exclusive = [ofA.findLast(isExclusive), ofB.findLast(isExclusive)];
  const [first, second] = [nameOf(a.wanted), nameOf(b.wanted)];
  const wanted = [a.wanted, b.wanted];
  const timesOf = (holders: readonly (Access | undefined)[]): Diagnosis['stepsMs'] =>
    [...holders, ...wanted].map((one) => one?.request.atMs);
  if (first === second && exclusive.every((one) => one === undefined)) {
    const shared = [sharedLockOf(a, ofA, record), sharedLockOf(b, ofB, record)];
    const reason =
      shared[0]?.use === 'insert' ? `, which the foreign key of ${nameOf(shared[0])} takes` : '';
    const text = `A shared lock is upgraded: A and B both hold one on ${first}${reason}. Each then waits for the other before it can write.`;
    const anomaly = anomalyOf('deadlock-by-upgrade', wanted);
    return { ...causedBy('lock-upgrade', text, ...timesOf(shared)), anomaly };
  }
  const text =
    first === second
      ? `A and B lock rows of ${first} in different orders.`
      : `A and B take their locks in different orders: A has ${second} and waits for ${first}, and B has ${first} and waits for ${second}.`;
  const anomaly = anomalyOf('deadlock-by-order', wanted);
  return { ...causedBy('lock-order', text, ...timesOf(exclusive)), anomaly };
}

function waiterOf(
  { requests }: TrialRecord,
  name: InstanceName,
  endMs: number | undefined,
): Waiter | undefined {
  const statements = requests.filter(
    ({ sql, sentMs }) => sql !== undefined && sentMs !== undefined,
  );
  const victim = statements.find(({ repliedMs }) => endMs !== undefined && repliedMs === endMs);
  // The database may abort the statement that closes the cycle, or the other one.
  const waited = ({ sentMs = 0, repliedMs = Infinity }: RecordedRequest): boolean =>
    victim === undefined
      ? repliedMs === Infinity
      : sentMs < victim.atMs && repliedMs > (victim.sentMs ?? 0);
  const own = statements.filter(({ instance }) => instance === name);
  const last = own.filter(waited).toSorted((x, y) => endMsOf(y) - endMsOf(x))[0];
  const request = victim?.instance === name ? victim : last;
  if (request === undefined || request.sessionLock !== undefined) return undefined;
  const accesses = accessesIn(request);
  const wanted = accesses.find(({ writes }) => writes) ?? accesses[0];
  const earlier = own.filter(
    (one) =>
      one.connection === request.connection &&
      one.snapshotMs === request.snapshotMs &&
      one.atMs < request.atMs &&
      one.objects.length > 0,
  );
  return wanted && { wanted, earlier: earlier.flatMap(accessesIn) };
}

function endMsOf({ repliedMs = Number.MAX_VALUE }: RecordedRequest): number {
  return repliedMs;
}

/** A statement that finds no row locks only a gap, which other transactions can lock too. */
function isExclusive({ writes, locks, request }: Access): boolean {
  return (writes || locks === 'exclusive') && request.reply?.status === 'accepted';
}

/**
 * The statement that took a shared lock: a locking read, an insert of a row that refers to the locked row, or a
 * read under SERIALIZABLE.
 */
function sharedLockOf(
  { wanted, earlier }: Waiter,
  blocking: readonly Access[],
  { result }: TrialRecord,
): Access | undefined {
  const refers = ({ object }: Access): boolean =>
    (result?.changes ?? []).some(
      (table) =>
        objectName(table) === object &&
        Object.values(table.keys ?? {}).some((origin) => objectOf(origin.table) === wanted.object),
    );
  const inserts = earlier.filter(({ use, object }) => use === 'insert' && object !== wanted.object);
  return (
    blocking.findLast(({ locks, writes }) => writes || locks !== undefined) ??
    inserts.findLast(refers) ??
    inserts.at(-1) ??
    blocking.at(-1)
  );
}
