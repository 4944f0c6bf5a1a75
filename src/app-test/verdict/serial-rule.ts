/** What one `serial` invariant contributes to the verdict of a trial. */
import { listOf } from '../../domain/amount.ts';
import { isUnder } from '../../domain/run/app-faults.ts';
import type { AppProblem } from '../../domain/run/app-report.ts';
import type { ViolationCause } from '../../domain/run/violation.ts';
import type { SerialRule } from '../record/result.ts';
import type { RecordedViolation, TrialFacts } from '../record/trial.ts';
import { hasFault, staleWorkers } from './actual-fault.ts';
import type { Reveal } from './differences.ts';
import { incomparableKeys, keyNames, spacedRunsFor } from './expired-keys.ts';
import { endedWritingSession } from './interruptions.ts';
import type { Reference } from './reference.ts';
import { responseFields, serialViolation, undecidedProblem } from './serial-findings.ts';
import { judgeSerial, SerialCheck } from './serial.ts';

/** What one invariant contributes. */
export interface InvariantResult {
  readonly checked?: string;
  readonly violation?: RecordedViolation | undefined;
  readonly problem?: AppProblem;
  readonly warning?: string | readonly string[];
  readonly breach?: ViolationCause | undefined;
}

export function judgeRule(
  rule: SerialRule,
  facts: TrialFacts,
  reference: Reference,
  reveal: Reveal,
): InvariantResult {
  const { result, oneProcess, fault } = facts;
  if (result?.changes === undefined || !reference.seesWork(rule.ignore)) return {};
  const trial = { result, oneProcess, hasFault: hasFault(facts), stale: staleWorkers(facts) };
  const compare = (): InvariantResult =>
    compareDespiteExpiry(new SerialCheck(rule, trial, reference), facts, reveal);
  if (isUnder(rule, endedWritingSession(facts) ? 'crash' : fault)) return compare();
  if (facts.needsSerialData !== true) return {};
  const compared = compare();
  return compared.violation ? { problem: uncheckedDifference(rule, fault) } : compared;
}

function uncheckedDifference({ name, under }: SerialRule, fault: string): AppProblem {
  return {
    code: 'invariant-unchecked',
    message: `${fault} left other data than any serial run, and no invariant says whether that is acceptable`,
    hint: `Add an invariant that must be satisfied after this fault, or set in ${name}: under: [${[...under, fault].join(', ')}]`,
  };
}

/** An expired key may differ. All other data must equal a serial run. */
function compareDespiteExpiry(
  check: SerialCheck,
  facts: TrialFacts,
  reveal: Reveal,
): InvariantResult {
  const { rule, trial, reference } = check;
  const whole = compareWithSerial(check, facts, reveal);
  const expired =
    (whole.violation ?? whole.problem) ? incomparableKeys(trial.result, reference) : [];
  if (expired.length === 0) return whole;
  const rest = new SerialCheck(rule, { ...trial, expired }, reference);
  const compared = compareWithSerial(rest, facts, reveal);
  if (compared.violation !== undefined) return compareWithSpaced(rest, facts, reveal) ?? compared;
  const warning = `${rule.name} left out ${listOf(keyNames(expired))}, which had expired. If that is expected, as for a cache, no action is needed`;
  return rest.seesWork
    ? { ...compared, warning: [compared.warning ?? [], warning].flat() }
    : { warning };
}

/** After a cooldown, a program rightly does its work again. @returns undefined unless such a run explains the trial */
function compareWithSpaced(
  { rule, trial, reference }: SerialCheck,
  facts: TrialFacts,
  reveal: Reveal,
): InvariantResult | undefined {
  const spacedRuns = spacedRunsFor(trial.result, reference);
  if (spacedRuns.length === 0) return undefined;
  const check = new SerialCheck(rule, { ...trial, spacedRuns }, reference);
  const compared = compareWithSerial(check, facts, reveal);
  if (compared.violation !== undefined) return undefined;
  if (compared.problem !== undefined) return compared;
  const keys = listOf(keyNames(spacedRuns.flatMap(({ afterExpiryOf = [] }) => afterExpiryOf)));
  const warning = `${rule.name} matched only a serial run whose second operation began after ${keys} had expired. It does not check the time between the writes. If the work must happen only once, or once per period, add an invariant that says so`;
  return { ...compared, warning: [compared.warning ?? [], warning].flat() };
}

function compareWithSerial(check: SerialCheck, facts: TrialFacts, reveal: Reveal): InvariantResult {
  const { rule } = check;
  const verdict = judgeSerial(check);
  const checked = rule.name;
  if (verdict.result === 'held') {
    const warning = `a job exited 0 without doing its work, and ${rule.name} took that for a deliberate skip. If the job ignores a write that matched no row, its update was lost`;
    return verdict.assumesSkip ? { checked, warning } : { checked };
  }
  const { closest } = verdict;
  if (verdict.result === 'undecided') return { problem: undecidedProblem(rule, closest) };
  if (verdict.result === 'only-bodies') {
    const warning = `${listOf(responseFields(closest))} differed from every serial run. To make that a violation, add "bodies: true" to ${rule.name}`;
    return { checked, warning };
  }
  const violation = serialViolation(check, closest, reveal);
  const requestsMs = facts.requests
    .filter(({ channel, text }) =>
      closest.rows.some(({ table }) => table.channel === channel && table.name === text),
    )
    .map(({ repliedMs }) => repliedMs);
  return { checked, violation: { ...violation, requestsMs } };
}
