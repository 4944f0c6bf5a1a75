/** Which entry of `tolerate` accepts a violation. */
import {
  losesLock,
  lostLock,
  namesOfFault,
  type AppFaultName,
} from '../../chaos/model/app-faults.ts';
import type { TrialReport } from '../../chaos/model/app-report.ts';
import type { Violation } from '../../chaos/model/violation.ts';
import type { AcceptedRisk } from '../record/trial.ts';

export interface TrialFaults {
  /** The fault under which the trial was judged. */
  readonly actual: AppFaultName;
  readonly planned: AppFaultName;
  /** A client that renews, or must renew, keeps its lock while it runs. No tolerated pause covers its failure. */
  readonly failedToRenew?: boolean | undefined;
}

export interface TolerateEntry extends AcceptedRisk {
  readonly reason: string;
}

type Result = Pick<TrialReport, 'violations' | 'note' | 'problem'>;

/** What is needed to apply `tolerate` to a violating trial, now or after the file has changed. */
export interface Tolerance extends TrialFaults, Omit<Result, 'violations'> {}

/** A slow holder is a form of `pause`, but its timeout is not. */
export function acceptedRisk<Risk extends AcceptedRisk>(
  risks: readonly Risk[],
  invariant: string,
  { actual, planned, failedToRenew = false }: TrialFaults,
): Risk | undefined {
  const names = [...namesOfFault(actual), planned, ...(losesLock(actual) ? [lostLock] : [])].filter(
    (name) => !(failedToRenew && ['pause', lostLock].includes(name)),
  );
  return risks.find(
    (risk) => [risk.invariant].flat().includes(invariant) && names.includes(risk.fault),
  );
}

/** Marks the violations that the entries accept. */
export function applyTolerate(
  violations: readonly Violation[],
  entries: readonly TolerateEntry[],
  tolerance: Tolerance,
): Result {
  const marked = violations.map((one): Violation => {
    const entry = acceptedRisk(entries, one.invariant, tolerance);
    const toleratedAs = entry && `${[entry.invariant].flat().join('+')}/${entry.fault}`;
    return { ...one, tolerated: entry?.reason, toleratedAs };
  });
  // A risk that is accepted must not hide that the trial was incomplete.
  const isAccepted = marked.every(({ tolerated }) => tolerated !== undefined);
  const { note, problem } = tolerance;
  return { violations: marked, ...(isAccepted && { note: note ?? problem?.message, problem }) };
}
