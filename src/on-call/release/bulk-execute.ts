/** Releases and logs one grant at a time, then verifies all of them after one shared period. */
import { formatDuration } from '../../base/domain/duration.ts';
import { FencepostError, Interrupted } from '../../base/domain/errors.ts';
import { sleep } from '../../base/domain/waiting.ts';
import type { Backend } from '../../locks/backend.ts';
import { recordOutcome } from './act.ts';
import type { AuditLog } from '../release-log/audit-log.ts';
import {
  executeRelease,
  exitCodeOf,
  joinOutcome,
  withStored,
  type ExecuteOptions,
  type ReleaseReport,
} from './execute.ts';
import { JobRecheck } from './job-recheck.ts';
import { clusterIdOf, type ReleasePlan } from './plan.ts';
import { expectationOf, withResumption } from './resumption.ts';
import { freeNote, verifyRelease, withRemainingBlocker } from './verify.ts';

export interface BulkReport {
  /** A plan without a report was not attempted. */
  readonly reports: ReadonlyMap<ReleasePlan, ReleaseReport>;
  readonly stoppedBy: FencepostError | undefined;
}

interface BulkOptions extends ExecuteOptions {
  readonly backend: Backend;
  readonly log: AuditLog;
  readonly signal: AbortSignal;
  readonly onProgress: (text: string) => void;
}

export async function executeBulkRelease(
  plans: readonly ReleasePlan[],
  options: BulkOptions,
): Promise<BulkReport> {
  const { backend, log, signal, verifyMs, onProgress } = options;
  const reports = new Map<ReleasePlan, ReleaseReport>();
  const jobs = new JobRecheck(backend, plans);
  const immediate = { ...options, verifyMs: 0, checksWaitersLater: true, jobs };
  try {
    for (const plan of plans) {
      onProgress(`releasing lock ${reports.size + 1} of ${plans.length}…`);
      reports.set(plan, await executeRelease(backend, plan, log, immediate, signal));
      signal.throwIfAborted();
    }
    const released = [...reports].filter(
      ([, { outcome }]) => outcome === 'released' || outcome === 'taken-over-by',
    );
    if (released.length > 0) {
      onProgress(`verifying for ${formatDuration(verifyMs)}…`);
      await sleep(verifyMs, signal);
    }
    for (const [plan, report] of released)
      reports.set(plan, await verifyAgain(plan, report, options));
    return { reports, stoppedBy: undefined };
  } catch (error) {
    if (signal.aborted) return { reports, stoppedBy: new Interrupted({ definite: true }) };
    if (!(error instanceof FencepostError)) throw error;
    return { reports, stoppedBy: error };
  }
}

/** Logs a second outcome only if it, or what blocks the waiters, differs from the first. */
async function verifyAgain(
  plan: ReleasePlan,
  report: ReleaseReport,
  { backend, log, signal, verifyMs }: BulkOptions,
): Promise<ReleaseReport> {
  const { detail, probe } = plan;
  const read = await verifyRelease(backend, detail, expectationOf(plan), 0, signal);
  const afterPeriod =
    read.outcome === 'free'
      ? { ...read, forMs: verifyMs, note: freeNote(detail, verifyMs, 0) }
      : read;
  const seen = await withRemainingBlocker(backend, detail, afterPeriod, signal);
  signal.throwIfAborted();
  const verification = withResumption(detail, withStored(seen, report.result));
  const outcome = joinOutcome(report.result, verification);
  if (outcome === report.outcome && verification.stillBlocked === report.verification?.stillBlocked)
    return { ...report, verification };
  const logged = await recordOutcome(log, {
    kind: 'outcome',
    lock: detail.ref.name,
    clusterId: clusterIdOf(probe),
    intent: report.intent,
    outcome,
    verification,
  });
  return {
    ...report,
    outcome,
    verification,
    log: logged,
    exitCode: exitCodeOf(outcome, report.result, signal),
  };
}
