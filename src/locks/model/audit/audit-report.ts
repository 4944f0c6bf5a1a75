/** Audit results: the outcome, evidence and fix of each check. */
import type { Purpose, Threshold } from './profile.ts';
import type { Excuse } from './waiver.ts';
import type { Provenance } from '../../../base/domain/provenance.ts';

/** In increasing order of severity. */
export const severities = ['low', 'med', 'high', 'crit'] as const;
export type Severity = (typeof severities)[number];

/**
 * Severity of a check by lock purpose; other purposes use the check's own. A failure on locks with
 * no declared purpose is reported as unknown, unless `undeclared` gives it a severity.
 */
export type Weights = Partial<Readonly<Record<Purpose | 'undeclared', Severity>>>;

/** A command and the server's reply, as evidence for a result. */
export interface AuditEvidence {
  readonly command: string;
  readonly value: string;
}

/** The result of one check. Denied access gives `unknown`, never a pass. */
export type Judgement =
  | {
      readonly state: 'pass' | 'fail';
      /** A description of the value found. */
      readonly found: string;
      readonly wanted: string;
      readonly evidence: readonly AuditEvidence[];
    }
  | {
      readonly state: 'unknown';
      /** Why the check could not be evaluated. */
      readonly reason: string;
      /** The permission or information needed to evaluate it. */
      readonly remedy: string;
      /** The check requires a lock, and the server had none. */
      readonly sawNoLock?: true;
      readonly evidence: readonly AuditEvidence[];
    }
  | {
      readonly state: 'not-applicable';
      readonly reason: string;
      readonly evidence: readonly AuditEvidence[];
    };

export interface AuditResult {
  /** Stable, never reused: `R04`. */
  readonly id: string;
  readonly title: string;
  readonly severity: Severity;
  /** The locks and purpose that determined the severity, if any. */
  readonly basis?: string | undefined;
  readonly why: string;
  readonly fix: string;
  readonly judgement: Judgement;
  /** The result depends on the length of the lease, and none was given. */
  readonly assumesLease?: true;
  /** The active waiver. A waived failure or unknown result does not cause exit 1 or 3. */
  readonly waiver?: Excuse | undefined;
  /** Describes an expired waiver. The failure counts again. */
  readonly expiredWaiver?: string | undefined;
  /** Listed in `--allow-unknown`: it is shown, but does not cause exit 3. */
  readonly unknownAllowed: boolean;
}

export interface AuditReport {
  /** The target, safe to print. */
  readonly target: string;
  /** The `host:port` that replied, and when (ISO, by the local clock). */
  readonly server: string;
  readonly at: string;
  readonly deployment?: Provenance;
  readonly failOn: Severity;
  /** In the order of the registry. */
  readonly results: readonly AuditResult[];
  /** For the checklist: the results for the profile's locks alone, if the target also has others. */
  readonly profileResults?: readonly AuditResult[];
  readonly verdict: 'passed' | 'failed' | 'unknown';
  /** Descriptions of this target's unused waivers. */
  readonly idleWaivers?: readonly string[];
}

/** The state of a result after waivers are applied. */
export type ResultState = Judgement['state'] | 'waived';

export function stateOf({ judgement, waiver }: AuditResult): ResultState {
  return waiver === undefined ? judgement.state : 'waived';
}

/** Whether a result is severe enough to count for the exit code. */
export function countsFrom(failOn: Severity, { severity }: Pick<AuditResult, 'severity'>): boolean {
  return severities.indexOf(severity) >= severities.indexOf(failOn);
}

/** The metadata of a check, for `--list` and `--explain`. */
export interface CheckDescription {
  readonly id: string;
  readonly title: string;
  readonly severity: Severity;
  readonly reads: readonly string[];
  readonly why: string;
  readonly fix: string;
  /** Limits that a profile can override. */
  readonly thresholds?: readonly Threshold[];
  /** Set if the severity depends on the purpose of the locks. */
  readonly weights?: Weights;
}
