/** Every guard, in the order in which a plan shows them. */
import type { Guard, GuardInput } from '../guard.ts';
import { isAnsweredByJob, noLiveJob } from './job.ts';
import {
  blastRadius,
  formatRecognized,
  nextInLine,
  noDataLoss,
  ownerDistinct,
  rowState,
  singleHold,
} from './lock.ts';
import {
  auditWritable,
  fenceRaised,
  nameConfirmed,
  notAgain,
  notMany,
  ownerRequested,
  reasonGiven,
  resourceReported,
  sessionConsent,
  sessionEnds,
} from './operator.ts';
import { expiresSoon, noMigration, noRenewal, ownerGone, stuckThread } from './owner.ts';
import { sameGrant } from './same-grant.ts';
import {
  accountMayRelease,
  clockUnused,
  clusterHealthy,
  rightCluster,
  writableSide,
} from './server.ts';
import { sideEffects } from './side-effects.ts';

/** A guard returns undefined if it does not apply to the request. */
const guards: readonly ((input: GuardInput) => Guard | undefined)[] = [
  rightCluster,
  writableSide,
  clusterHealthy,
  accountMayRelease,
  formatRecognized,
  sameGrant,
  rowState,
  ownerDistinct,
  expiresSoon,
  noRenewal,
  ownerGone,
  noLiveJob,
  noMigration,
  noDataLoss,
  stuckThread,
  blastRadius,
  sideEffects,
  sessionConsent,
  sessionEnds,
  singleHold,
  nextInLine,
  fenceRaised,
  resourceReported,
  ownerRequested,
  notAgain,
  notMany,
  reasonGiven,
  nameConfirmed,
  auditWritable,
  clockUnused,
];

/** Guards that can be overridden with a reason, at least when their state is unknown. */
export const overridable: readonly string[] = [
  'right-cluster',
  'writable-side',
  'cluster-healthy',
  'account-may-release',
  'format-recognised',
  'row-state',
  'owner-distinct',
  'expires-soon',
  'no-renewal',
  'owner-connection',
  'no-live-job',
  'no-migration',
  'no-data-loss',
  'blast-radius',
  'side-effects',
  'session-may-hold-newer-grant',
  'single-hold',
  'not-again',
  'not-many',
];

export function judgeGuards(input: GuardInput): readonly Guard[] {
  return guards
    .flatMap((guard) => guard(input) ?? [])
    .filter((guard) => !isAnsweredByJob(guard, input));
}
