/** What the record shows about the consequences of a fault. */
import { isCommittedData, type RecordedRequest, type TrialFacts } from '../record/trial.ts';
import { testTraitsOf } from '../../chaos/fault-table/table.ts';

/** Whether fencepost ended the session that carried all the writes of A. A then could not go on, as after a crash. */
export function endedWritingSession({ events, requests }: TrialFacts): boolean {
  const ended = events.find(({ kind, text }) => kind === 'expire' && text === 'session');
  const own = requests.filter(({ instance, rerun }) => instance === 'A' && rerun !== true);
  const acquire = own.find(({ lockEffect }) => lockEffect === 'acquire');
  if (ended === undefined || acquire === undefined) return false;
  const writes = own.filter(isCommittedData);
  const isInSession = ({ channel, connection }: RecordedRequest): boolean =>
    channel === acquire.channel && connection === acquire.connection;
  return writes.length > 0 && writes.every(isInSession);
}

/** Whether any instance has begun a leader's work since the fault, or there was no fault or no leader. */
export function isLedAgain(
  events: TrialFacts['events'],
  requests: readonly Pick<RecordedRequest, 'signature' | 'arrivedMs'>[],
  leaderWork: readonly string[],
): boolean {
  const fault = events.find(({ kind }) => kind === 'fault' || kind === 'pause');
  if (fault === undefined || leaderWork.length === 0) return true;
  return requests.some(
    ({ signature, arrivedMs }) => arrivedMs > fault.atMs && leaderWork.includes(signature),
  );
}

/** Whether the last run stopped at what seems to be a lock, whose lease fencepost cannot end. */
export function isShutOut({ fault, requests }: TrialFacts): boolean {
  const again = requests.filter(({ rerun }) => rerun === true);
  const last = again.length > 0 ? again : requests.filter(({ instance }) => instance === 'B');
  const isRefused = (one: RecordedRequest): boolean =>
    one.role === 'data' &&
    one.writes &&
    one.apparentLock === 'use' &&
    one.effect === 'wrote-nothing' &&
    (one.sql === undefined || one.reply?.status === 'rejected');
  const isWork = (one: RecordedRequest): boolean =>
    isCommittedData(one) && one.apparentLock === undefined;
  const tookOver = last.some((one) => one.apparentLock === 'use' && one.effect === 'wrote');
  return (
    testTraitsOf(fault).aborts === 'A' && last.some(isRefused) && !tookOver && !last.some(isWork)
  );
}
