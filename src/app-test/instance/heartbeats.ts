/** Recognizes the requests that may keep a lease: renewals, and the writes of a timer. Delaying one could end it. */
import { drainMs } from '../testbed/timing.ts';
import type { Exchange, Trace } from '../traffic/trace.ts';
import { effectOf } from '../traffic/transactions.ts';
import type { LockStore } from '../../chaos/services/services.ts';
import type { LockTracker } from '../lock/tracker.ts';

/** The data that a valve uses to recognize a request that may renew a lease. */
export interface LeaseRules {
  /** The channel of the server that stores the leases. */
  readonly channel: string;
  readonly tables?: LockStore['tables'];
  /** The signatures that the baseline showed. Undefined in the first run. */
  readonly usual?:
    | { readonly renewals: readonly string[]; readonly requests: ReadonlyMap<string, number> }
    | undefined;
}

const maxRecentRequests = 50;

/** After a pause, it repeats the last write, or overtakes a request for which the work is waiting. */
export function isHeartbeat(exchange: Exchange, { exchanges }: Trace): boolean {
  const { request, signature, actor, arrivedMs } = exchange;
  if (request.effect !== 'write' || request.transactional === true) return false;
  const earlier = exchanges
    .slice(-maxRecentRequests, -1)
    .filter((one) => one.actor === actor && one.ordinal > 0 && one.request.blocking !== true);
  const last = earlier.at(-1);
  if (last === undefined || arrivedMs - (last.repliedMs ?? last.arrivedMs) < drainMs) return false;
  // An instance on standby has no lease to keep.
  if (earlier.every(({ sentMs }) => sentMs === undefined)) return false;
  const isRetry = (last.busyRecord ?? request.sql?.sessionLock) !== undefined;
  return (
    (last.signature === signature && !isRetry && effectOf(last) === 'wrote') ||
    earlier.some((one) => one.repliedMs === undefined && one.signature !== signature)
  );
}

/** Whether the request may be needed to keep a lease. A release is not. */
export function mayRenew(
  { instance, channel, signature, request, occurrence }: Exchange,
  rules: LeaseRules,
  tracker: LockTracker,
): boolean {
  if (channel !== rules.channel || occurrence === 0) return false;
  if (rules.usual?.renewals.includes(signature) === true) return true;
  if (rules.usual?.requests.has(signature) === true) return false;
  const held = tracker.recordsOf(instance);
  return (
    rules.tables?.useOf(request).writesLease ??
    (request.records ?? []).some((record) => held.includes(record))
  );
}
