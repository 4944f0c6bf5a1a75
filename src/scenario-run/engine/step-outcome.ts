/** Decides whether a step did what its scenario expects, and describes both. */
import type { FaultReport } from '../../chaos/model/run-report.ts';
import type { Step, StepExpectation } from '../../chaos/model/scenario.ts';
import { stringToText } from '../../base/domain/text.ts';
import type { ResultMessage } from '../workers/worker-protocol.ts';
import { workCodes } from '../work/work-resource.ts';

export interface JudgedStep {
  readonly status: 'done' | 'mismatch' | 'failed';
  readonly note: string;
}

export type WorkerStep = Exclude<Step, { kind: 'wait' | 'fault' | 'end-fault' | 'go' }>;
export function faultOutcome(report: FaultReport, note: string): JudgedStep {
  const wrong = report.evidence.find(({ holds }) => !holds);
  if (wrong === undefined) return { status: 'done', note };
  return {
    status: 'failed',
    note: `fault ${report.fault} is not proven to have taken effect; this check failed: ${wrong.fact}`,
  };
}

export function isExpected(
  step: WorkerStep,
  result: ResultMessage,
  expect: StepExpectation | undefined,
): boolean {
  if (expect !== undefined) return meets(result, expect);
  if ('optional' in step && result.code === 'busy') return true;
  // The invariants judge the user's statements, so these may be rejected, or wait.
  const harmless: readonly unknown[] = [workCodes.rejected, workCodes.blocked, 'no-grant'];
  return result.outcome === 'ok' || ('isWork' in step && harmless.includes(result.code));
}

function meets(result: ResultMessage, expect: StepExpectation): boolean {
  return (
    (expect.outcome === undefined || result.outcome === expect.outcome) &&
    (expect.code === undefined || result.code === expect.code) &&
    (expect.accepted === undefined || (result.accepted ?? false) === expect.accepted)
  );
}

export function expectationText(expect: StepExpectation | undefined): string {
  const parts = Object.entries(expect ?? { outcome: 'ok' });
  return parts.map(([key, value]) => `${key} ${String(value)}`).join(', ');
}

export function resultText(step: WorkerStep, result: ResultMessage): string {
  if (result.outcome === 'ok') return okText(step, result);
  const { outcome, code = '', fence, detail = '' } = result;
  const token = fence === undefined || step.kind !== 'business' ? '' : `, token ${fence}`;
  const word = outcome === 'unknown' ? `outcome unknown, ${code}` : code;
  return word + token + (detail === '' ? '' : ` (${stringToText(detail)})`);
}

function okText(step: WorkerStep, { fence, accepted, code }: ResultMessage): string {
  if (step.kind === 'acquire') return fence === undefined ? 'granted' : `fence ${fence}`;
  return accepted === true ? (code ?? 'accepted') : 'ok';
}
