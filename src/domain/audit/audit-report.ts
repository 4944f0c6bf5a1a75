/** Results of an audit: what each check said, from what evidence, and what to do about it. */
import type { Purpose, Threshold } from './profile.ts';
import type { Excuse } from './waiver.ts';

/** From harmless to urgent. */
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

/** What one check says of the facts. What was refused is unknown, and never a pass. */
export type Judgement =
  | {
      readonly state: 'pass' | 'fail';
      /** The value found, in words. */
      readonly found: string;
      readonly wanted: string;
      readonly evidence: readonly AuditEvidence[];
    }
  | {
      readonly state: 'unknown';
      /** Why the check could not be evaluated. */
      readonly reason: string;
      /** The permission or the question that would answer it. */
      readonly remedy: string;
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
  /** The purpose that made the severity what it is, and whose; undefined where it plays no part. */
  readonly basis?: string | undefined;
  readonly why: string;
  readonly fix: string;
  readonly judgement: Judgement;
  /** Who answers for a failure, or for what is unknown, until when: it is no reason for exit 1 or 3. */
  readonly waiver?: Excuse | undefined;
  /** A waiver that has ended, in words: the failure counts again. */
  readonly expiredWaiver?: string | undefined;
  /** `--allow-unknown` names it: shown, and no reason for exit 3. */
  readonly unknownAllowed: boolean;
}

export interface AuditReport {
  /** Target as it may be printed. */
  readonly target: string;
  /** `host:port` that answered, and when (ISO, by this machine's clock). */
  readonly server: string;
  readonly at: string;
  readonly failOn: Severity;
  /** In the order of the registry. */
  readonly results: readonly AuditResult[];
  readonly verdict: 'passed' | 'failed' | 'unknown';
  /** Waivers of this target that excuse nothing, in words. */
  readonly idleWaivers?: readonly string[];
}

/** What a result is shown as, and counts as. */
export type ResultState = Judgement['state'] | 'waived';

export function stateOf({ judgement, waiver }: AuditResult): ResultState {
  return waiver === undefined ? judgement.state : 'waived';
}

/** Whether a result is severe enough to count for the exit code. */
export function countsFrom(failOn: Severity, { severity }: AuditResult): boolean {
  return severities.indexOf(severity) >= severities.indexOf(failOn);
}

/** A check for `--list` and `--explain`: all but its judgement. */
export interface CheckDescription {
  readonly id: string;
  readonly title: string;
  readonly severity: Severity;
  readonly reads: readonly string[];
  readonly why: string;
  readonly fix: string;
  /** Limits that a profile may move. */
  readonly thresholds?: readonly Threshold[];
  /** Where the purpose of the locks decides how bad a failure is; undefined where it does not. */
  readonly weights?: Weights;
}
