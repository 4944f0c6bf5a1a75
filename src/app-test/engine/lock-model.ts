/** Separates the requests for the recognized lock from those for the data. */
import { profileFor, type TimingProfile } from '../instance/profile.ts';
import { type Exchange, signaturesOf } from '../traffic/trace.ts';
import { reachedLockServer, type LockScope } from '../lock/grant.ts';
import { isTransactionControl } from '../traffic/transactions.ts';

export interface LockModel {
  readonly scope: LockScope;
  readonly profile: TimingProfile;
  /** Empty if no lock was recognized. */
  readonly lockNames: readonly string[];
}

/** Whether a request is for the business, rather than for the lock. */
export function isBusinessRequest(exchange: Exchange, scope: LockScope): boolean {
  const { records = [], effect } = exchange.request;
  const isOfLock = (record: string): boolean =>
    scope.includes(record) ||
    scope.includes(`${record}/`) ||
    (effect === 'read' && scope.hasQueueUnder?.(record) === true);
  return (
    !reachedLockServer(exchange) || exchange.tableUse?.business === true || !records.every(isOfLock)
  );
}

/** Whether a request concerns more than a recognized lock. */
export function isData(exchange: Exchange, { scope, profile, lockNames }: LockModel): boolean {
  const { signature, lockEffect, tableUse, actor } = exchange;
  // The row of a job can be both its lease and its data.
  if (tableUse !== undefined && lockNames.length > 0)
    return tableUse.writesLease || tableUse.callsLock ? tableUse.business : !tableUse.namesLease;
  const { acquires, releases } = profileFor(profile, actor);
  if (lockEffect !== undefined) return false;
  // A key of the data can have the signature of the lock, because a signature has no IDs.
  const { confined = false, records = [] } = exchange.request;
  const mayUseLock = !confined || records.some((record) => scope.includes(record));
  if (mayUseLock && [...acquires, ...releases].includes(signature)) return false;
  return lockNames.length === 0 || isBusinessRequest(exchange, scope);
}

/** The data requests that these runs sent only while they held the lock. */
export function guardedSignatures(
  exchanges: readonly Exchange[],
  model: LockModel,
): ReadonlySet<string> {
  const work = exchanges.filter(
    (one) =>
      one.ordinal > 0 && !one.isBackground && !isTransactionControl(one) && isData(one, model),
  );
  const outside = new Set(signaturesOf(work, ({ occurrence }) => occurrence === 0));
  return new Set(signaturesOf(work, ({ signature }) => !outside.has(signature)));
}
