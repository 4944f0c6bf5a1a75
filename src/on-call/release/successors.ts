/** Releases the disconnected waiters that would inherit a lock, each when it becomes the holder. */
import { FencepostError } from '../../base/domain/errors.ts';
import { valueOf } from '../../base/domain/known.ts';
import { seemsDead } from '../../locks/model/liveness.ts';
import type { ReleasedRecord } from '../../locks/model/release.ts';
import type { Text } from '../../base/domain/text.ts';
import type { Backend } from '../../locks/backend.ts';
import type { AuditLog } from '../release-log/audit-log.ts';
import { executeRelease, type ExecuteOptions, type ReleaseReport } from './execute.ts';
import { observe } from './observation.ts';
import { evaluatePlan, readGrant, type ReleaseMemory, type ReleasePlan } from './plan.ts';

/** The operator has confirmed these releases together. */
const noEarlierReleases: ReleaseMemory = {
  problem: undefined,
  lastReleaseAgoMs: () => undefined,
  releasesWithin: () => 0,
};

export function successorRecords({ detail }: ReleasePlan): readonly ReleasedRecord[] {
  return (detail.deadSuccessors ?? []).map((record) => ({
    record,
    condition: 'it then holds the lock, and its session is still disconnected',
  }));
}

/** Like `executeRelease`. Each successor has its own guards and its own lines in the log. */
export async function releaseWithSuccessors(
  backend: Backend,
  plan: ReleasePlan,
  log: AuditLog,
  options: ExecuteOptions,
  signal: AbortSignal,
): Promise<ReleaseReport> {
  const { deadSuccessors = [] } = plan.detail;
  let report = await executeRelease(backend, plan, log, options, signal);
  const successors: Text[] = [];
  while (
    report.verification?.stillBlocked !== undefined &&
    successors.length < deadSuccessors.length
  ) {
    try {
      const request = { ...plan.request, observe: 0, expect: undefined };
      const grant = await readGrant(backend, request, plan.probe, signal);
      const record = deadSuccessors.find((one) => one === valueOf(grant.read.holders)?.[0]?.record);
      if (record === undefined || !seemsDead(grant.read)) break;
      const bound = { ...grant, request: { ...request, expect: grant.read.identity?.expect } };
      const next = evaluatePlan(
        backend,
        bound,
        await observe(backend, bound, signal),
        noEarlierReleases,
      );
      const done = await executeRelease(backend, next, log, options, signal);
      if (done.result.outcome === 'unknown') return { ...done, successors };
      if (done.result.outcome !== 'released') break;
      successors.push(record);
      report = { ...done, successors };
    } catch (error) {
      // The report of the previous release stands, and says that the lock is still blocked.
      if (!(error instanceof FencepostError)) throw error;
      break;
    }
  }
  return report;
}
