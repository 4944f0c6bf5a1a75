/**
 * Adjusts a finding's severity to the purpose of the locks: two holders of a cache lock only waste
 * a query. An undeclared purpose is never assumed to be harmless.
 */
import {
  severities,
  type Judgement,
  type Severity,
  type Weights,
} from '../../locks/model/audit/audit-report.ts';
import { valueOf, type Known } from '../../base/domain/known.ts';
import type { LockGroup } from '../../locks/model/audit/profile.ts';
import type { Text } from '../../base/domain/text.ts';
import type { AuditFacts, Limits, LockSample } from '../../locks/audit/check.ts';
import { declaration, groupOf } from '../../locks/audit/lock-group.ts';

export interface Weighed {
  readonly judgement: Judgement;
  readonly severity: Severity;
  /** The reason for the severity. Undefined if the purpose does not affect it. */
  readonly basis: string | undefined;
}

/** Assigns a severity to a finding. Only a failure requires a declared purpose. */
export function weigh(
  check: { readonly severity: Severity; readonly weights?: Weights },
  judgement: Judgement,
  { locks }: AuditFacts,
  { groups = [], suggestedFence }: Limits,
): Weighed {
  const { weights, severity } = check;
  if (weights === undefined) return { judgement, severity, basis: undefined };
  const worst = worstGroup(groups, weights, severity);
  const undeclared = undeclaredLocks(groups, locks);
  const fails = judgement.state === 'fail';
  if (worst !== undefined && (worst.severity === severity || undeclared === undefined)) {
    const basis = `${worst.group.purpose}: ${worst.group.names.join(', ')}`;
    return { judgement, severity: worst.severity, basis };
  }
  if (!fails || undeclared === undefined) return { judgement, severity, basis: undefined };
  if (weights.undeclared !== undefined)
    return { judgement, severity: weights.undeclared, basis: undefined };
  return {
    judgement: undecided(judgement, undeclared, suggestedFence),
    severity,
    basis: 'purpose not declared',
  };
}

interface WeighedGroup {
  readonly group: LockGroup;
  readonly severity: Severity;
}

function worstGroup(
  groups: readonly LockGroup[],
  weights: Weights,
  otherwise: Severity,
): WeighedGroup | undefined {
  const rank = (severity: Severity): number => severities.indexOf(severity);
  return groups
    .map((group) => ({ group, severity: weights[group.purpose] ?? otherwise }))
    .sort((a, b) => rank(b.severity) - rank(a.severity))[0];
}

/** The locks that have no declared purpose. */
interface Undeclared {
  readonly whose: string;
  /** An example lock name, if any. */
  readonly like: Text | undefined;
}

function undeclaredLocks(
  groups: readonly LockGroup[],
  locks: Known<LockSample>,
): Undeclared | undefined {
  const sampled = valueOf(locks)?.locks ?? [];
  const [first, ...more] = sampled.filter(({ ref }) => groupOf(ref.name, groups) === undefined);
  if (first !== undefined) {
    const others = more.length === 0 ? '' : ` and ${more.length} more`;
    return { whose: `of ${first.ref.name}${others}`, like: first.ref.name };
  }
  return groups.length === 0 ? { whose: 'of any lock', like: undefined } : undefined;
}

function undecided(
  judgement: Extract<Judgement, { readonly state: 'pass' | 'fail' }>,
  { whose, like }: Undeclared,
  suggestedFence: string | undefined,
): Judgement {
  const { found, wanted, evidence } = judgement;
  return {
    state: 'unknown',
    reason: `${found}; expected ${wanted}. Whether that matters depends on the purpose ${whose}, which is not configured: correctness if a second holder would damage data, or efficiency if it would only repeat work`,
    remedy: declaration(like, suggestedFence),
    evidence,
  };
}
