/** Reads the facts once, runs the selected checks and determines the verdict. */
import { setMaxListeners } from 'node:events';
import { isDeepStrictEqual } from 'node:util';
import { everyLock, type Backend, type ListTally } from '../../locks/backend.ts';
import {
  countsFrom,
  stateOf,
  type AuditReport,
  type AuditResult,
  type Severity,
} from '../../locks/model/audit/audit-report.ts';
import { FencepostError, Interrupted, UsageError } from '../../base/domain/errors.ts';
import { known, mapKnown, unknown, valueOf, type Known } from '../../base/domain/known.ts';
import type { Text } from '../../base/domain/text.ts';
import type { Waiver } from '../../locks/model/audit/waiver.ts';
import type { LockSnapshot } from '../../locks/model/lock.ts';
import type { AuditFacts, Limits, LockSample } from '../../locks/audit/check.ts';
import { weighWriteAccess } from '../../locks/audit/common.ts';
import type { RegisteredCheck } from './registry.ts';
import { waive } from './waive.ts';
import { weigh } from './weigh.ts';
import type { AuditSuite } from '../../locks/audit/suite.ts';
import { timeoutSignal } from '../../base/domain/waiting.ts';
import { groupOf } from '../../locks/audit/lock-group.ts';
import { isFromTest } from '../../locks/audit/tested-locks.ts';

/** Limits on the size and duration of the lock sample, which keep an audit cheap. */
const sampledLocks = 1000;
const defaultSampleMs = 5000;

export interface AuditPlan {
  readonly checks: readonly RegisteredCheck[];
  readonly limits: Limits;
  readonly failOn: Severity;
  /** IDs of checks whose unknown result does not cause exit code 3. */
  readonly allowUnknown: ReadonlySet<string>;
  /** Time limit of the lock sample. */
  readonly sampleMs?: number | undefined;
  /** They are checked like those on the target. */
  readonly testedLocks?: readonly LockSnapshot[] | undefined;
  readonly waivers?: readonly Waiver[];
  /** The application account whose permissions are checked. */
  readonly application?: Text;
}

/** Updated during an audit, for the progress line. */
export interface AuditProgress {
  /** Keys or nodes read for the sample of locks. */
  tally?: ListTally;
  /** The size of the sample. It is set before the server facts are read. */
  locks?: number;
}

/**
 * Audits one target.
 * @throws {UsageError} `audit-target`: the target is only part of a deployment
 * @throws {TargetError} unreachable
 */
export async function auditTarget(
  suite: AuditSuite,
  backend: Backend,
  plan: AuditPlan,
  signal: AbortSignal,
  progress: AuditProgress = {},
): Promise<AuditReport> {
  const sample = await sampleLocks(backend, signal, progress, plan.sampleMs);
  const { testedLocks = [] } = plan;
  const locks = mapKnown(sample, (all) => ({ ...all, locks: [...all.locks, ...testedLocks] }));
  const report = await auditSample(suite, backend, { ...plan, locks }, signal);
  const declared = declaredLocks(locks, plan.limits);
  if (declared === undefined) return report;
  const { results } = await auditSample(suite, backend, { ...plan, locks: declared }, signal);
  return { ...report, profileResults: results };
}

/** The sample without the locks that neither the profile names nor a test saw. Undefined if that removes none. */
function declaredLocks(
  sample: Known<LockSample>,
  { groups = [] }: Limits,
): Known<LockSample> | undefined {
  const all = valueOf(sample);
  if (all === undefined || groups.length === 0) return undefined;
  const locks = all.locks.filter((one) => isFromTest(one) || groupOf(one.ref.name, groups));
  const alike = all.alike.filter((name) => groupOf(name, groups) !== undefined);
  if (locks.length === all.locks.length && alike.length === all.alike.length) return undefined;
  return known({ ...all, locks, alike });
}

async function auditSample(
  suite: AuditSuite,
  backend: Backend,
  { locks, ...plan }: AuditPlan & Pick<AuditFacts, 'locks'>,
  signal: AbortSignal,
): Promise<AuditReport> {
  const sampled = valueOf(locks)?.locks ?? [];
  const found = await suite.read(backend, { locks: sampled, signal, user: plan.application });
  suite.validate?.(found, backend.display);
  const limits = { ...plan.limits, suggestedFence: suite.fenceSource?.name };
  const judged = judgeAll({ server: found, locks }, { ...plan, limits });
  if (judged.length === 0) throw nothingToJudge(backend.display, plan.checks);
  const { display: target } = backend;
  const { server, at } = found;
  const { results, idle } = waive(judged, plan.waivers ?? [], target, Date.parse(at));
  const verdict = verdictOf(results, plan.failOn);
  return { target, server, at, failOn: plan.failOn, results, verdict, idleWaivers: idle };
}

/** Runs the applicable checks in order. */
export function judgeAll(facts: AuditFacts, plan: AuditPlan): readonly AuditResult[] {
  const results = plan.checks.flatMap((check) => {
    const judgement = check.judge(facts, plan.limits);
    if (judgement === undefined) return [];
    const { id, title, why, fix } = check;
    const weighed = weigh(check, judgement, facts, plan.limits);
    const unknownAllowed = plan.allowUnknown.has(id);
    const { leaseFrom, leaseMs } = plan.limits;
    const otherLease = { ...plan.limits, leaseMs: 100 * leaseMs };
    const assumesLease =
      leaseFrom === undefined && !isDeepStrictEqual(judgement, check.judge(facts, otherLease));
    return [
      { id, title, why, fix, unknownAllowed, ...weighed, ...(assumesLease && { assumesLease }) },
    ];
  });
  return weighWriteAccess(results, plan.checks);
}

/** A failure takes precedence over an unknown result. Severities below `failOn` are ignored. */
export function verdictOf(
  results: readonly AuditResult[],
  failOn: Severity,
): AuditReport['verdict'] {
  const counted = results.filter((result) => countsFrom(failOn, result));
  if (counted.some((result) => stateOf(result) === 'fail')) return 'failed';
  const open = counted.some((result) => stateOf(result) === 'unknown' && !result.unknownAllowed);
  return open ? 'unknown' : 'passed';
}

/** Returns a bounded sample of the locks, or unknown if they cannot be listed. */
export async function sampleLocks(
  backend: Backend,
  signal: AbortSignal,
  progress: AuditProgress = {},
  sampleMs = defaultSampleMs,
): Promise<Known<LockSample>> {
  const query = { ...everyLock, readableOnly: true, withEmptyFolders: true };
  const within = AbortSignal.any([signal, timeoutSignal(Math.ceil(sampleMs))]);
  // Every request in flight listens to this signal.
  setMaxListeners(0, within);
  const { locks: stream, tally } = backend.list(query, within);
  progress.tally = tally;
  const locks: LockSnapshot[] = [];
  let complete = true;
  try {
    for await (const lock of stream) {
      locks.push(lock);
      if (locks.length < sampledLocks) continue;
      complete = false;
      break;
    }
  } catch (error) {
    if (!(error instanceof FencepostError) || signal.aborted) throw error;
    if (!(error instanceof Interrupted)) return unknown(error.message, error.remedy);
    // The sample time limit expired. Keep the locks found so far.
    complete = false;
  }
  progress.locks = locks.length;
  return known({
    locks,
    read: tally.read,
    ranges: tally.ranges,
    others: tally.others,
    alike: tally.alike ?? [],
    complete: complete && isWhole(tally),
  });
}

function nothingToJudge(target: string, checks: readonly RegisteredCheck[]): UsageError {
  const kinds = new Set(checks.flatMap((check) => check.kinds));
  return new UsageError(
    `the selected checks apply to ${[...kinds].join(' and ')}, not to ${target}`,
    {
      code: 'no-checks',
      hint: '`fencepost audit --list` lists the checks of each system',
    },
  );
}

/** A listing limited to key ranges counts as complete. The report names the ranges. */
function isWhole({ hidden, holes, outOfReach, ranges }: ListTally): boolean {
  return hidden === 0 && holes.length === 0 && (outOfReach === undefined || ranges !== undefined);
}
