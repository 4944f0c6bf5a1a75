/** The pre-deployment checklist: the evidence for its twelve points, and the results. */
import type { Judgement, Severity } from '../../locks/model/audit/audit-report.ts';
import type { CodeScope, CoveredCode, Provenance } from '../../base/domain/provenance.ts';
import { mergeBy } from '../../base/domain/group-by.ts';
import type { InvariantMark, InvariantResult } from '../../chaos/result/invariant-results.ts';
import type { PointId } from '../../locks/model/audit/point-ids.ts';
import type { Excuse } from '../../locks/model/audit/waiver.ts';

/** A manual sign-off. */
export interface Answer {
  readonly who: string;
  /** The sign-off date and the last valid date, in UTC: `2027-01-31`. */
  readonly when: string;
  readonly expires: string;
  readonly text: string;
  readonly link?: string | undefined;
  /** If false, the point fails. */
  readonly satisfied: boolean;
}

/** The evidence that the file lists for one point. */
export interface PointSources {
  readonly checks: readonly string[];
  /** `name`, or `name@column` for one column of the matrix. */
  readonly scenarios: readonly string[];
  readonly maxAgeMs: number;
  readonly answer: Answer | undefined;
}

/** The servers whose locks the checklist is about. */
export interface GatedService {
  /** A kind of target. */
  readonly system: string;
  /** Without its account. */
  readonly target?: string | undefined;
}

export interface Checklist {
  /** Undefined in older files, for which the audits decide. */
  readonly lock?: GatedService | undefined;
  readonly code?: CodeScope | undefined;
  readonly file: string;
  readonly service: string;
  readonly points: ReadonlyMap<PointId, PointSources>;
}

/** The parts of a saved JSON audit that the checklist uses. */
export interface SavedAudit {
  readonly target: string;
  readonly deployment?: Provenance | undefined;
  readonly at: string;
  readonly failOn: Severity;
  readonly checks: readonly {
    readonly id: string;
    readonly title?: string | undefined;
    readonly severity: Severity;
    readonly state: Judgement['state'];
    /** A description of the finding. */
    readonly text: string;
    readonly sawNoLock?: boolean | undefined;
    readonly assumesLease?: boolean | undefined;
    /** The waiver that the audit was given. `state` is the result without it. */
    readonly waiver?: Excuse | undefined;
  }[];
  /** The failures that concern only locks which the profile does not name. */
  readonly otherFindings?: readonly string[];
}

/**
 * - `ok`: supports the point and is recent enough
 * - `contradicted`: contradicts the point
 * - `below-threshold`: a check failed below its audit's `--fail-on`; it is a risk
 * - `waived`: a check failed or is unknown, and has a waiver
 * - `tolerated`: a violation that its file expects or tolerates
 * - `risk`: the evidence is not about the deployment, or leaves something unchecked
 * - `unknown`: could not be evaluated
 * - `missing`, `stale`: absent, or too old
 * - `idle`: does not apply
 */
export type SourceState =
  | 'ok'
  | 'contradicted'
  | 'below-threshold'
  | 'waived'
  | 'tolerated'
  | 'risk'
  | 'unknown'
  | 'missing'
  | 'stale'
  | 'idle';

/** The `id` of each risk that is not the result of an audit check. */
export const riskIds = [
  'tolerated-violation',
  'untested-fault',
  'untested-orderings',
  'untested-program',
  'untested-deployment',
  'unaudited-deployment',
  'unsettled-run',
  'unobserved',
  'no-fingerprint',
] as const;

/** What a waiver must name. */
export interface GateFinding {
  /** An audit check, or one of `riskIds`. */
  readonly id: string;
  /** The target of a check, or else what was tested. */
  readonly scope: string;
  /**
   * The scope to propose. For a check, it is a glob that also fits a temporary address. For a violation, it names the
   * entry of `tolerate`, so that one waiver covers all that the entry accepts.
   */
  readonly pattern?: string;
  readonly violation?: { readonly invariant: string; readonly fault: string | undefined };
}

export interface Risk extends GateFinding {
  readonly text: string;
  readonly points: readonly number[];
  readonly waiver?: Excuse | undefined;
}

export interface SourceResult {
  /** `check R04 on redis://h:1`, `scenario paused-holder-resumes`, `Orders team`. */
  readonly source: string;
  /** What an audit check is about. */
  readonly title?: string | undefined;
  readonly state: SourceState;
  readonly text: string;
  /** The next step if the state is not `ok`. */
  readonly next?: string;
  /** True if there is no result at all, not even an inconclusive one. */
  readonly absent?: boolean;
  /** What `--collect` can run to replace this result. */
  readonly need?: 'audit' | 'scenario' | 'test' | undefined;
  /** The fault to repeat on the team's own servers, because the lab cannot replace this result. */
  readonly serverFault?: string | undefined;
  /** Each needs a fix or a waiver. */
  readonly findings?: readonly GateFinding[];
  /** A new answer would settle it. */
  readonly needsAnswer?: true;
  /** It is the signed answer of its point. */
  readonly isAnswer?: true;
  /** The run whose report shows the violation. */
  readonly runId?: string;
  /** The check may pass with the lease that a test has yet to show. */
  readonly assumesLease?: boolean | undefined;
  /** The code has changed since that run. */
  readonly isOfEarlierBuild?: boolean;
}

export interface PointResult {
  readonly number: number;
  readonly id: PointId;
  readonly question: string;
  readonly state: 'answered' | 'failed' | 'unanswered';
  readonly sources: readonly SourceResult[];
  /** Also true if it has none. */
  readonly areRisksAccepted?: boolean;
  /** What the tests saw that helps to answer the question. */
  readonly observed?: readonly string[];
}

/** Recommends a mechanism by the cost of duplicate work, if a lock is unsuitable or not enough. */
export interface DecisionSeed {
  readonly problem: string;
  readonly cost: string;
  readonly mechanism: string;
  readonly lock: string;
}

export interface Signature extends Pick<Answer, 'who' | 'when' | 'expires'> {
  readonly points: readonly number[];
}

/** One for each waiver that the findings need. */
export function distinctRisks(findings: readonly Risk[]): readonly Risk[] {
  return mergeBy(
    findings,
    ({ id, scope, pattern = scope }) => `${id} ${pattern}`,
    (first) => first,
  );
}

export function risksOfPoint({ sources }: PointResult): readonly SourceResult[] {
  return sources.filter(({ findings }) => findings !== undefined);
}

export interface TestedFaults {
  readonly subject: string;
  readonly servers: string;
  /** Each fault had one trial there, instead of all. */
  readonly isSample: boolean;
  readonly faults: readonly string[];
}

export interface UntestedFile {
  readonly file: string;
  readonly reason: string;
}

/** One declared invariant in the table. */
export interface CoverageRow {
  readonly subject: string;
  readonly invariant: string;
  /** The finding of its first violation. */
  readonly finding?: string | undefined;
  /** By the head of the column. */
  readonly results: Readonly<Record<string, InvariantMark>>;
}

export interface ChecklistReport {
  readonly service: string;
  readonly file: string;
  /** ISO time by this machine's clock. */
  readonly at: string;
  readonly verdict: 'passed' | 'failed' | 'unanswered';
  /** With `--tests-only`, it decides the exit code in place of `verdict`. */
  readonly testsVerdict?: ChecklistReport['verdict'];
  /** Of the folder of the file. */
  readonly commit?: string | undefined;
  /** The code that the current results are about. A change elsewhere is not noticed. */
  readonly code: readonly CoveredCode[];
  readonly lockServices: readonly GatedService[];
  /** Those of the evidence that counts, with their versions. */
  readonly servers: readonly string[];
  /** Each invariant of the team's code under each fault that has a result. */
  readonly invariantResults: readonly InvariantResult[];
  readonly coverage: readonly CoverageRow[];
  readonly points: readonly PointResult[];
  /** The release needs a waiver for each. */
  readonly findings: readonly Risk[];
  readonly waiversFile?: string | undefined;
  /** The texts of `findings`. */
  readonly risks: readonly string[];
  /** Those of `risks` that have a waiver. */
  readonly acceptedRisks: readonly string[];
  /** No program was tested, but at most statements. */
  readonly isProgramUntested: boolean;
  /** The audits that count found no lock, so their checks of locks did not apply. */
  readonly isAuditWithoutLocks?: true | undefined;
  /** Which faults ran on which servers. */
  readonly tested: readonly TestedFaults[];
  /** For each subject, the faults that have no current result. */
  readonly notTested: readonly string[];
  /** The application files and scenarios beside the checklist that have no current result. */
  readonly untestedFiles: readonly UntestedFile[];
  /** The `--collect` command for the missing evidence. */
  readonly remedy?: string | undefined;
  /** Saved evidence about other servers or other locks, and limited tests. */
  readonly notCounted: readonly string[];
  readonly signatures: readonly Signature[];
  /** For the point about alternatives. */
  readonly decisions: readonly DecisionSeed[];
}
