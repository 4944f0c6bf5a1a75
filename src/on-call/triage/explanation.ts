/** Why a lock needs no row in the table of `ls --stuck`. An explanation is no verdict. Pure. */
import { isWanted } from '../../locks/model/demand.ts';
import { symptomsOf, usualForJobs } from '../../locks/model/diagnosis.ts';
import { isJobLive } from '../../locks/model/job.ts';
import { isExtenderUnknown, standingRenewal, waiterMayRenew } from '../../locks/model/liveness.ts';
import { ttlMsOf } from '../../locks/model/lock-now.ts';
import { renewingClients } from '../../locks/model/requests.ts';
import type { ExplainedCounts, LockExplanation } from '../reports/stuck.ts';
import type { Subject } from './observe.ts';

const soonMs = 60_000;

export function explanationOf(subject: Subject): LockExplanation | undefined {
  const { lock, job, marker } = subject;
  if (marker !== undefined) return undefined;
  if (subject.hasMoved === true || lock.state === 'free') return 'ended';
  const hasLiveJob = isJobLive(job);
  const symptoms = symptomsOf(lock).filter((code) => !(hasLiveJob && usualForJobs.includes(code)));
  if (symptoms.length > 0 || isWanted(lock)) return undefined;
  if (subject.seemsMoved === true) return 'ended';
  if (hasLiveJob) return 'live-job';
  return leaseExplanation(subject);
}

function leaseExplanation(subject: Subject): LockExplanation | undefined {
  const { lock } = subject;
  // Something hid its waiters, such as the reads of `watch`.
  if (lock.waiters.kind === 'unknown' && lock.waiters.remedy !== undefined) return undefined;
  if (isRenewed(subject)) return isExtenderUnknown(lock) ? 'extended' : 'renewed';
  return (ttlMsOf(lock) ?? Infinity) <= soonMs ? 'expires-soon' : undefined;
}

export function isRenewed({ lock, sample }: Subject): boolean {
  if (renewingClients(lock.requests).length > 0) return true;
  if (waiterMayRenew(lock)) return false;
  return sample?.outcome === 'renewed' || standingRenewal(lock, sample) !== undefined;
}

export function countExplained(counts: ExplainedCounts, subject: Subject): void {
  const explanation = explanationOf(subject);
  if (explanation !== undefined) counts[explanation] = (counts[explanation] ?? 0) + 1;
}
