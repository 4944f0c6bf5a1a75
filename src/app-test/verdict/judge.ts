/** The verdict of a trial: a pure function of its record and of the record of the serial runs. */
import type { Reveal } from './differences.ts';
import {
  reservedInvariants,
  type AppProblem,
  type InstanceName,
  type TrialReport,
  clientInvariants,
} from '../../domain/run/app-report.ts';
import type { RecordedViolation, TrialFacts } from '../record/trial.ts';
import type { SerialRule, OperationRecord } from '../record/result.ts';
import { endedWritingSession, isLedAgain, isShutOut } from './interruptions.ts';
import { exercisedInvariants, leaseViolations, takesLiveLock } from './lock-invariants.ts';
import { codeText, isError } from './outcomes.ts';
import { mayRunAgain } from './participation.ts';
import type { Reference } from './reference.ts';
import { responseFields, serialViolation, undecidedProblem } from './serial-findings.ts';
import { judgeSerial, SerialCheck } from './serial.ts';
import type { ViolationCause } from '../../domain/run/violation.ts';
import { breachesOf, isLackOfProgress, worksWithoutLock } from './contract.ts';
import { incomparableKeys, keyNames, spacedRunsFor } from './expired-keys.ts';
import { listOf } from '../../domain/amount.ts';
import { asItHappened, staleWorkers } from './actual-fault.ts';
import { isUnder } from '../../domain/run/app-faults.ts';
import { testTraitsOf } from '../../domain/faults/table.ts';

export interface TrialVerdict extends Pick<
  TrialReport,
  'outcome' | 'note' | 'problem' | 'need' | 'breaches'
> {
  /** The fault under which it was judged. */
  readonly fault: TrialFacts['fault'];
  readonly violations: readonly RecordedViolation[];
  /** The invariants that the trial could have violated. */
  readonly exercised: readonly string[];
  readonly warnings: readonly string[];
}

/** What one invariant contributes. */
interface InvariantResult {
  readonly checked?: string;
  readonly violation?: RecordedViolation | undefined;
  readonly problem?: AppProblem;
  readonly warning?: string | readonly string[];
  readonly breach?: ViolationCause | undefined;
}

/** They say nothing about a record that may be no lock. */
const lockInvariants: readonly string[] = [
  ...reservedInvariants,
  ...clientInvariants,
  'lock-released',
];

export function judgeTrial(
  planned: TrialFacts,
  reference: Reference,
  reveal: Reveal = (cell) => `(digest ${cell.slice(0, 10)})`,
): TrialVerdict {
  const { lock, renewals } = reference.baseline;
  const facts = asItHappened(planned);
  const judgements = judgementsOf(facts, reference, reveal);
  const isProven = (invariant: string): boolean =>
    lock !== 'guessed' || !lockInvariants.includes(invariant);
  const found = judgements.flatMap(({ violation }) => violation ?? []);
  const isBlocked = found.some(({ kind }) => kind !== 'lock') && isShutOut(facts);
  const all = [...(isBlocked ? [] : found), ...leaseViolations(facts)].filter(({ invariant }) =>
    isProven(invariant),
  );
  const violations = all.filter(
    (one) => all.find(({ invariant }) => invariant === one.invariant) === one,
  );
  const ending = isBlocked ? shutOut : endingOf(facts, judgements);
  const tested = ['passed', 'violated'].includes(ending.outcome)
    ? [
        ...judgements.flatMap(({ checked }) => checked ?? []),
        ...exercisedInvariants(facts, renewals),
      ]
    : [];
  const breaches = judgements.flatMap(({ breach }) => breach ?? []);
  return {
    ...ending,
    fault: facts.fault,
    ...(violations.length > 0 && { outcome: 'violated' }),
    need: endedWritingSession(facts) ? 'crash' : facts.ending.need,
    violations,
    exercised: [
      ...new Set([
        ...tested.filter(
          (one) =>
            isProven(one) &&
            (breaches.length === 0 || !clientInvariants.some((name) => name === one)),
        ),
        ...violations.map(({ invariant }) => invariant),
      ]),
    ],
    ...(breaches.length > 0 && { breaches }),
    warnings: judgements.flatMap(({ warning }) => warning ?? []),
  };
}

const shutOut: Pick<TrialVerdict, 'outcome' | 'note'> = {
  outcome: 'not-reached',
  note: 'A seems to have left a lock that fencepost does not follow, so B could not run',
};

function endingOf(
  { ending: { outcome, note, problem } }: TrialFacts,
  judgements: readonly InvariantResult[],
): Pick<TrialVerdict, 'outcome' | 'note' | 'problem'> {
  const open = judgements.find((one) => one.problem !== undefined)?.problem;
  if (open === undefined || problem !== undefined) return { outcome, note, problem };
  return { outcome: 'inconclusive', problem: open };
}

function judgementsOf(
  facts: TrialFacts,
  reference: Reference,
  reveal: Reveal,
): readonly InvariantResult[] {
  const observed = facts.observed
    .filter((one) => !isLackOfProgress(one))
    .map((violation) => ({ violation }));
  const breaches = breachesOf(facts, reference);
  // An instance that works without the lock overlaps with the holder.
  const overlaps = breaches.length > 0 || worksWithoutLock(facts);
  const rules = reference.baseline.serial.map((rule): SerialRule =>
    overlaps && testTraitsOf(facts.fault).testsClient && isUnder(rule, 'overlap')
      ? { ...rule, under: [facts.fault] }
      : rule,
  );
  const ofData = [
    ...observed.filter(({ violation }) => violation.kind !== 'lock'),
    ...rules.map((rule) => judgeRule(rule, facts, reference, reveal)),
  ];
  if (facts.ending.disturbed === true)
    return [
      ...ofData.flatMap((one) => unplannedDamage(one, facts)),
      ...observed.filter(({ violation }) => takesLiveLock(violation, facts)),
    ];
  const fails = facts.isStrict === true || ofData.some(({ violation }) => violation);
  return [
    ...ofData,
    ...judgeErrors(facts, reference),
    ...observed.filter(({ violation }) => violation.kind === 'lock'),
    ...breaches.map((violation) => (fails ? { violation } : harmlessBreach(violation))),
    judgeReruns(facts, reference),
    facts.ending.outcome !== 'passed' ||
    isLedAgain(facts.events, facts.requests, reference.baseline.leaderWork)
      ? {}
      : { problem: leaderless },
  ];
}

/** The test does not include the fault that the delay turned into, such as a timeout. */
function unplannedDamage(
  { violation }: InvariantResult,
  { ending }: TrialFacts,
): InvariantResult[] {
  if (violation === undefined) return [];
  const warning = `${violation.invariant} was violated after fencepost's delay had become a fault of its own: ${ending.note ?? ''}`;
  return [{ warning }];
}

/** The program may be correct without its lock. */
function harmlessBreach({ detail, cause }: RecordedViolation): InvariantResult {
  return { breach: cause, warning: `${detail}, but no invariant showed any damage` };
}

const leaderless: AppProblem = {
  code: 'no-takeover',
  message: 'no instance did the work of the leader again after the fault',
  hint: 'An instance may hold the lock without leading. If the program only needs longer, raise app.takeover.',
};

function judgeRule(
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

function hasFault({ fault, ending }: TrialFacts): boolean {
  return fault !== 'overlap' || ending.need !== undefined;
}

/** If A is delayed until B gives up its wait, an error of B is how it gives up. */
function expectedToSucceed({ schedule, requests, events }: TrialFacts): readonly InstanceName[] {
  const outwaits = schedule.some((action) => action.type === 'wait' && action.until === 'gives-up');
  const resumedMs = events.find(({ kind }) => kind === 'resume')?.atMs ?? 0;
  const wentOn = requests.some(({ instance, atMs }) => instance === 'B' && atMs > resumedMs);
  return outwaits && !wentOn ? ['A'] : ['A', 'B'];
}

/** An error is an ordinary way to report a busy lock, but a programming error is not. */
function errorOf({
  outcome,
  crashed,
  refusedLock,
  runtimeError,
}: OperationRecord): string | undefined {
  if (runtimeError !== undefined) return `an uncaught ${runtimeError}`;
  if (refusedLock) return undefined;
  if (crashed) return 'a crash';
  return isError(outcome) ? codeText(outcome) : undefined;
}

/** After a fault, an error may be the right answer. */
function judgeErrors(facts: TrialFacts, reference: Reference): readonly InvariantResult[] {
  const { result } = facts;
  if (result === undefined || hasFault(facts)) return [];
  const errors = expectedToSucceed(facts).flatMap((name) => {
    const operation = result.operations[name];
    const text = operation && errorOf(operation);
    if (operation === undefined || text === undefined) return [];
    const { crashed, outcome } = operation;
    const isUsual = reference
      .usual(name)
      .some((usual) => usual.crashed === crashed && codeText(usual.outcome) === codeText(outcome));
    return isUsual ? [] : { name, text };
  });
  const { noErrors } = reference.baseline;
  const [first] = errors;
  if (first === undefined) return noErrors.map((checked) => ({ checked }));
  const warning = `an operation ended with ${first.text}, which no serial run has. To make that a violation, add the invariant "no-errors"`;
  if (noErrors.length === 0) return [{ warning }];
  const detail = `${errors.map(({ name, text }) => `${name} ended with ${text}`).join(' and ')}, which no serial run has`;
  return noErrors.map((invariant) => ({
    checked: invariant,
    violation: { invariant, kind: 'no-errors', detail },
  }));
}

/** A second run repairs a lost update, so it must not follow a write that may have been lost. */
function judgeReruns(facts: TrialFacts, reference: Reference): InvariantResult {
  const { result, oneProcess, reruns, observed } = facts;
  const repaired = reruns
    .flatMap(({ violated }) => violated)
    .find((name) => !observed.some(({ invariant }) => invariant === name));
  const isUnproven = ({ instance }: { readonly instance: InstanceName }): boolean =>
    result === undefined || mayRunAgain(reference, { result, oneProcess }, instance) !== 'yes';
  if (repaired === undefined) return {};
  const warning = `${repaired} was satisfied only after an instance that had given up was run again`;
  if (!reruns.some(isUnproven)) return { warning };
  return {
    problem: {
      code: 'invariant-unchecked',
      message: `cannot decide invariant ${repaired}: it was satisfied only after an instance was run again, and the server does not show whether that instance had written anything`,
      hint: 'This is a lost update unless the instance had skipped its work. Use temporary servers, or an invariant that allows for skipped work.',
    },
  };
}
