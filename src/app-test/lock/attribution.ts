/** Compares two reads of a lock record: who owns each entry, and whether a request harmed another's. */
import type { InstanceName } from '../../chaos/model/app-report.ts';
import type { LockSession } from '../../chaos/proxy/wire.ts';
import type { Exchange } from '../traffic/trace.ts';
import { jitterMs } from '../testbed/timing.ts';
import type { LockEntry } from '../../chaos/services/services.ts';

export interface OwnedEntry extends LockEntry {
  /** Undefined if neither instance created it. */
  readonly owner?: InstanceName | undefined;
  /** The owner is shown by its session or token, and not only by the time of its request. */
  readonly verified?: boolean | undefined;
}

/** A database connection has no timeout. */
export interface OwnedSession extends Omit<LockSession, 'timeoutMs'> {
  readonly timeoutMs?: number;
  readonly owner: InstanceName;
}

export interface RecordChange {
  readonly record: string;
  readonly before: readonly OwnedEntry[];
  readonly after: readonly LockEntry[];
  /** From the start of the first read to the end of the second. */
  readonly elapsedMs: number;
  /** The write that the server executed between the reads. */
  readonly cause: Exchange | undefined;
}

function isSame(a: LockEntry, b: LockEntry): boolean {
  return a.id === b.id && a.sessionId === b.sessionId;
}

function mayHaveExpired({ ttlMs = Infinity, errorMs = 0 }: LockEntry, elapsedMs: number): boolean {
  return ttlMs <= elapsedMs + errorMs + jitterMs;
}

/** Sessions are renewed by keepalives at any time, so their TTL is no evidence. */
function isExtended(before: LockEntry, after: LockEntry): boolean {
  if (before.sessionId !== undefined || after.minority === true) return false;
  return (
    (after.expiresAtMs ?? after.ttlMs ?? Infinity) >
    (before.expiresAtMs ?? before.ttlMs ?? Infinity)
  );
}

export function attribute(
  { before, after, elapsedMs, cause }: RecordChange,
  sessions: readonly OwnedSession[],
): readonly OwnedEntry[] {
  return after.map((entry) => {
    const known = before.find((old) => isSame(old, entry));
    // Locks with a constant value look the same after a change of owner.
    if (known !== undefined && !(mayHaveExpired(known, elapsedMs) && isExtended(known, entry))) {
      return { ...entry, owner: known.owner, verified: known.verified };
    }
    const session = sessions.find(({ id }) => id === entry.sessionId);
    if (session !== undefined) return { ...entry, owner: session.owner, verified: true };
    if (cause === undefined || cause.reply?.status === 'rejected') return entry;
    if (entry.sessionId === undefined)
      return { ...entry, owner: cause.instance, verified: carriesToken(cause, entry) };
    // The program may have been given its lease. If it has sessions, this one is another client's.
    return sessions.length === 0 ? { ...entry, owner: cause.instance } : entry;
  });
}

/** Whether the transaction that a request committed contained all of these values. */
export function sentValues({ committed = [] }: Exchange, values: readonly string[]): boolean {
  const payloads = committed.flatMap(({ request }) => request.payloads ?? []);
  return (
    values.length > 0 && values.every((value) => payloads.some((bytes) => bytes.includes(value)))
  );
}

function carriesToken(cause: Exchange, { id, values }: LockEntry): boolean {
  if (values !== undefined) return sentValues(cause, values);
  const { tokens } = cause.request;
  return tokens?.some((token) => token === id || (token.length >= 8 && id.includes(token))) ?? true;
}

function canRemove({ request }: Exchange, record: string, { path = '' }: LockEntry): boolean {
  return request.removes?.includes(path) ?? request.records?.includes(record) === true;
}

/** What the request did to the lock that `owner` held. */
export function effectOn(
  owner: InstanceName,
  { record, before, after, elapsedMs, cause }: RecordChange,
): 'release' | 'renew' | undefined {
  const held = before.filter((entry) => entry.owner === owner && !entry.waiting);
  const [first] = held;
  if (first === undefined || cause === undefined) return undefined;
  const kept = after.find(
    (entry) => entry.minority !== true && held.some((old) => isSame(old, entry)),
  );
  const couldBeExpiry =
    first.ttlMs === undefined ? !canRemove(cause, record, first) : mayHaveExpired(first, elapsedMs);
  if (owner !== cause.instance && couldBeExpiry) return undefined;
  if (kept === undefined) return 'release';
  return isExtended(first, kept) ? 'renew' : undefined;
}

/** Whether a key may simply have expired during a request that does not name it. */
export function mayHaveLapsed({ record, before, after, elapsedMs, cause }: RecordChange): boolean {
  if (after.length > 0 || cause?.tableUse || cause?.request.records?.includes(record)) return false;
  return before.every((one) => one.sessionId === undefined && mayHaveExpired(one, elapsedMs));
}

/** The exchange that represents a request, if `owner` sent it. */
export function operationOf(
  owner: InstanceName,
  exchange: Exchange | undefined,
): Exchange | undefined {
  return exchange?.instance === owner ? (exchange.original ?? exchange) : undefined;
}

export function isQueued({ waiting, minority }: LockEntry): boolean {
  return waiting && minority !== true;
}

/** @param effect of a request after which its sender still holds the lock. A heartbeat may replace the entry with a new version. */
export function markRenewal(
  exchange: Exchange,
  record: string,
  effect: ReturnType<typeof effectOn>,
): void {
  if (effect === undefined) return;
  if (effect === 'renew') exchange.lockEffect ??= 'renew';
  exchange.renewedRecords = [...(exchange.renewedRecords ?? []), record];
  for (const statement of exchange.committed ?? [exchange]) statement.renewing = true;
}
