/** Whether a violation needed a request that A sent after its lease had been shortened. */
import { isCommittedData, type RecordedViolation, type TrialRecord } from '../record/trial.ts';

/**
 * If A had sent the harmful request before it lost its lease, no check of the clock could have prevented the
 * violation.
 */
export function wasAlreadySent(
  { requests, events }: TrialRecord,
  { atMs, requestsMs, beforeResume }: RecordedViolation,
): boolean {
  const expiry = events.find(({ instance, kind }) => instance === 'A' && kind === 'expire');
  if (expiry === undefined) return false;
  const later = requests.filter(
    ({ instance, role, arrivedMs, sentMs }) =>
      instance === 'A' && role !== 'setup' && arrivedMs > expiry.atMs && sentMs !== undefined,
  );
  const times = requestsMs ?? (atMs === undefined ? undefined : [atMs]);
  // The argument is the time of the reply to a request.
  const isLater = (timeMs = Infinity): boolean =>
    later.some(({ sentMs = 0, repliedMs = Infinity }) => sentMs <= timeMs && timeMs <= repliedMs);
  if (times !== undefined) return !times.some(isLater);
  const writes = requests.filter((one) => one.instance === 'A' && isCommittedData(one));
  const changedData = later.some((one) =>
    writes.some((write) => write === one || write.committedMs === one.atMs),
  );
  return beforeResume === true || !changedData;
}
