/** The interface that a lock system implements for `audit` and `checklist`. */
import type { IssuedFence } from '../model/audit/profile.ts';
import type { LockSnapshot } from '../model/lock.ts';
import type { TargetKind } from '../../base/domain/target.ts';
import type { Text } from '../../base/domain/text.ts';
import type { Backend } from '../backend.ts';
import type { Check, TargetFacts } from './check.ts';
import type { PointId } from '../model/audit/point-ids.ts';

export interface FactRequest {
  /** A bounded sample of the target's locks. */
  readonly locks: readonly LockSnapshot[];
  readonly signal: AbortSignal;
  /** The account named by `--as`. */
  readonly user?: Text | undefined;
}

/** Every audit loads all suites, so a suite imports its client library only inside `read`. */
export interface AuditSuite<B extends Backend = Backend, F extends TargetFacts = TargetFacts> {
  readonly kinds: readonly TargetKind[];
  /** Reads the facts over the backend's connections. A denied request leaves its fact unknown. */
  read(backend: B, request: FactRequest): Promise<F>;
  /** Throws `audit-target` if the facts show that the target is only part of a deployment. */
  validate?(facts: F, target: string): void;
  /** In output order, including `commonChecks`. An id is never reused. */
  readonly checks: readonly Check<F>[];
  /** The fencing tokens that the system issues, if any. */
  readonly fenceSource?: IssuedFence;
  /** The ids of the checks that `checklist init` lists under each point. */
  readonly checklist: Readonly<Partial<Record<PointId, readonly string[]>>>;
}
