/** The verdict of a trial: a pure function of its record and of the record of the serial runs. */
import type { Reveal } from './differences.ts';
import {
  renewalInvariant,
  reservedInvariants,
  type AppProblem,
  type InstanceName,
  type TrialReport,
  clientInvariants,
} from '../../chaos/model/app-report.ts';
import type { AcceptedRisk, RecordedViolation, TrialFacts } from '../record/trial.ts';
import { guessedNames, type SerialRule } from '../record/result.ts';
import { endedWritingSession, isLedAgain } from './interruptions.ts';
import {
  exercisedInvariants,
  judgeMutualWait,
  judgeObserved,
  judgeOrphanedLock,
  judgeSkippedRelease,
  leaseViolations,
  takesLiveLock,
} from './lock-invariants.ts';
import { observedViolations } from './observations.ts';
import { judgeErrors } from './errors.ts';
import { mayRunAgain } from './participation.ts';
import type { Reference } from './reference.ts';
import { undecidedBy, type Guess } from './guess.ts';
import type { InvariantJudgement } from './invariant-judgement.ts';
import { judgeRenewal } from './required-renewal.ts';
import { judgeTimedWait } from './wait-timeout.ts';
import { addToRule } from './serial-advice.ts';
import { judgeRule } from './serial-rule.ts';
import { breachesOf, worksWithoutLock } from './contract.ts';
import { acceptedRisk, type TrialFaults } from './tolerance.ts';
import { asItHappened } from './actual-fault.ts';
import { ignoreLine, isUnder } from '../../chaos/model/app-faults.ts';
import { testTraitsOf } from '../../chaos/fault-table/table.ts';

export interface TrialVerdict extends Pick<
  TrialReport,
  'outcome' | 'note' | 'problem' | 'need' | 'breaches'
> {
  /** The fault under which the trial was judged. */
  readonly fault: TrialFacts['fault'];
  readonly violations: readonly RecordedViolation[];
  /** They decide which entries of `tolerate` apply. */
  readonly faults: TrialFaults;
  /** The violated invariants that those entries accept. */
  readonly accepted: readonly string[];
  /** The invariants that the trial could have violated. */
  readonly exercised: readonly string[];
  readonly warnings: readonly string[];
}

/** These invariants are not judged if the lock is only guessed, because its record may be plain data. */
const lockInvariants: readonly string[] = [
  ...reservedInvariants,
  ...clientInvariants,
  'lock-released',
  renewalInvariant,
];

/** If the lock is a queue's claim on a task, only that queue can keep these. The test then judges their effect on the data. */
const ownerInvariants: readonly string[] = ['no-foreign-release', 'no-foreign-renewal'];

function claimWarning(violation: RecordedViolation | undefined): string {
  return `the queue does not check the owner of its claim: ${violation?.detail ?? ''}. To make that a violation, set app.takeover`;
}

/** A guess can make a failure inconclusive, but never a pass. */
export function judgeTrial(
  recorded: TrialFacts,
  reference: Reference,
  reveal: Reveal = () => undefined,
): TrialVerdict {
  const judge = (facts: TrialFacts): TrialVerdict =>
    judgeFacts({ facts, planned: recorded.fault }, reference, reveal);
  const hasDamage = (facts: TrialFacts): boolean => judge(facts).violations.some(concernsData);
  const { facts, guess } = asItHappened(recorded, reference.baseline.lock, hasDamage);
  const verdict = judge(facts);
  if (guess === undefined) return verdict;
  const ifRight = failuresOf(verdict);
  const ifWrong = failuresOf(judge(guess.otherwise));
  const undecided = [...ifRight, ...ifWrong].filter(({ invariant }) =>
    [ifRight, ifWrong].some((all) => !all.some((one) => one.invariant === invariant)),
  );
  return withUndecided(verdict, undecided, guess);
}

function concernsData({ kind }: RecordedViolation): boolean {
  return kind !== 'lock';
}

/** The damage that the file does not accept. */
function failuresOf({ violations, accepted }: TrialVerdict): readonly RecordedViolation[] {
  return violations.filter(concernsData).filter(({ invariant }) => !accepted.includes(invariant));
}

function withUndecided(
  verdict: TrialVerdict,
  undecided: readonly RecordedViolation[],
  guess: Guess,
): TrialVerdict {
  const [first] = undecided;
  if (first === undefined) return verdict;
  const isDecided = (name: string): boolean => undecided.every((one) => one.invariant !== name);
  const violations = verdict.violations.filter(({ invariant }) => isDecided(invariant));
  return {
    ...verdict,
    outcome: violations.length > 0 ? 'violated' : 'inconclusive',
    problem: undecidedBy(guess, first),
    violations,
    exercised: verdict.exercised.filter(isDecided),
    warnings: [],
  };
}

function judgeFacts(
  { facts, planned }: { readonly facts: TrialFacts; readonly planned: TrialFacts['fault'] },
  reference: Reference,
  reveal: Reveal,
): TrialVerdict {
  const { lock, renewals } = reference.baseline;
  const isOfQueue = (invariant = ''): boolean =>
    facts.lockIsClaim === true && ownerInvariants.includes(invariant);
  const isProven = (invariant: string): boolean =>
    !isOfQueue(invariant) && (lock !== 'guessed' || !lockInvariants.includes(invariant));
  const faults = { actual: facts.fault, planned, failedToRenew: facts.failedToRenew };
  const riskOf = ({ invariant }: Pick<RecordedViolation, 'invariant'>): AcceptedRisk | undefined =>
    acceptedRisk(facts.tolerate ?? [], invariant, faults);
  const judgements = judgementsOf(facts, reference, reveal).map((one): InvariantJudgement => {
    const { violation, guess, undecided, problem } = one;
    if (problem !== undefined && undecided !== undefined && riskOf({ invariant: undecided }))
      return { warning: `fencepost ${problem.message}. The file accepts a violation of it` };
    if (isOfQueue(violation?.invariant)) return { warning: claimWarning(violation) };
    if (violation === undefined || guess === undefined || !isProven(violation.invariant))
      return one;
    return riskOf(violation) ? { violation } : { problem: undecidedBy(guess, violation) };
  });
  const found = judgements.flatMap(({ violation }) => violation ?? []);
  const all = [...found, ...leaseViolations(facts)].filter(({ invariant }) => isProven(invariant));
  const violations = all.filter(
    (one) => all.find(({ invariant }) => invariant === one.invariant) === one,
  );
  const ending = endingOf(facts, judgements, violations);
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
    faults,
    accepted: violations.filter(riskOf).map(({ invariant }) => invariant),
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

function endingOf(
  { ending }: TrialFacts,
  judgements: readonly InvariantJudgement[],
  violations: readonly RecordedViolation[],
): Pick<TrialVerdict, 'outcome' | 'note' | 'problem'> {
  const { problem } = ending;
  const { outcome, note } = scheduleOutcome(ending, violations);
  const open = judgements.find((one) => one.problem !== undefined)?.problem;
  if (problem !== undefined) return { outcome, note, problem };
  if (open !== undefined) return { outcome: 'inconclusive', problem: open };
  const unreached = judgements.find((one) => one.unreached !== undefined)?.unreached;
  return unreached === undefined ? { outcome, note } : { outcome: 'not-reached', note: unreached };
}

/** A schedule that got stuck says nothing about the program, unless an observation shows a violation. */
function scheduleOutcome(
  { outcome, note }: TrialFacts['ending'],
  violations: readonly RecordedViolation[],
): Pick<TrialVerdict, 'outcome' | 'note'> {
  if (outcome !== 'stuck') return { outcome, note };
  if (violations.length > 0) return { outcome: 'violated', note };
  const unproven = 'the instances waited for each other, but no deadlock was observed';
  return { outcome: 'not-reached', note: note ?? unproven };
}

function judgementsOf(
  facts: TrialFacts,
  reference: Reference,
  reveal: Reveal,
): readonly InvariantJudgement[] {
  const observed = observedViolations(facts).map((violation) => judgeObserved(violation, facts));
  const breaches = breachesOf(facts, reference);
  // An instance that works without the lock overlaps with the holder.
  const overlaps = breaches.length > 0 || worksWithoutLock(facts);
  const rules = reference.baseline.serial.map((rule): SerialRule =>
    overlaps && testTraitsOf(facts.fault).testsClient && isUnder(rule, 'overlap')
      ? { ...rule, under: [facts.fault] }
      : rule,
  );
  const ofOwnRules = observed.filter(({ violation }) => violation?.kind !== 'lock');
  // The added `serial` looks for damage that the file's own invariants miss.
  const isNoticed = ofOwnRules.some(({ violation }) => violation !== undefined);
  const due = rules.filter(({ isAdded }) => isAdded !== true || !isNoticed);
  const ofData: readonly InvariantJudgement[] = [
    ...ofOwnRules,
    ...due.map((rule) => judgeRule(rule, facts, reference, reveal)),
  ].map((one) => (facts.ending.unfinished === true ? despiteMissingWork(one, facts) : one));
  if (facts.ending.disturbed === true)
    return [
      ...ofData,
      judgeReruns(facts, reference),
      ...observed.filter(({ violation }) => violation && takesLiveLock(violation, facts)),
    ];
  const fails =
    facts.isStrict === true || ofData.some(({ violation, guess }) => violation && !guess);
  return [
    ...ofData,
    ...judgeErrors(facts, reference),
    ...observed.filter(({ violation }) => violation?.kind === 'lock'),
    ...(fails ? breaches : breaches.map(harmlessBreach)),
    judgeTimedWait(facts),
    judgeSkippedRelease(facts),
    judgeOrphanedLock(facts),
    judgeRenewal(facts),
    judgeMutualWait(facts),
    judgeReruns(facts, reference),
    facts.ending.outcome !== 'passed' ||
    isLedAgain(facts.events, facts.requests, reference.baseline.leaderWork)
      ? {}
      : { problem: leaderless },
  ];
}

/**
 * If the work was unfinished, a violation becomes a warning. A duplicate still counts, because missing work
 * cannot explain it.
 */
function despiteMissingWork(
  { violation, guess }: InvariantJudgement,
  { ending }: TrialFacts,
): InvariantJudgement {
  if (violation === undefined || violation.kind === 'at-most-once') return { violation, guess };
  const warning = `${violation.invariant} was not satisfied, but the work was unfinished: ${ending.note ?? ''}`;
  return { warning };
}

/** The warning for these invariants. Their detail names a request, and would give one warning for each. */
const breachTexts: Readonly<Record<string, string>> = {
  'no-work-after-known-loss': 'an instance went on working after a failed renewal',
  'no-effect-without-grant': 'an instance worked without holding its lock',
};

/** Turns a breach of the lock client into a warning, because the program may be correct without its lock. */
function harmlessBreach({ violation, guess }: InvariantJudgement): InvariantJudgement {
  const { invariant = '', detail = '' } = violation ?? {};
  const warning = `${breachTexts[invariant] ?? detail}, but no invariant showed any damage`;
  return guess === undefined ? { breach: violation?.cause, warning } : { warning };
}

const leaderless: AppProblem = {
  code: 'no-takeover',
  message: 'no instance did the work of the leader again after the fault',
  hint: 'An instance may hold the lock without leading. If the program only needs longer, raise app.takeover.',
};

/** A second run repairs a lost update, so it must not follow a write that may have been lost. */
function judgeReruns(facts: TrialFacts, reference: Reference): InvariantJudgement {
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
      message: `cannot decide invariant ${repaired}: it was satisfied only after an instance was run again, and the server does not show whether that instance had written anything that the invariant reads`,
      hint: `This is a lost update unless the instance had skipped its work. ${rerunRemedy(reference)}`,
    },
  };
}

function rerunRemedy({ baseline }: Reference): string {
  const rule = baseline.serial.find((one) => guessedNames(one).length > 0);
  return rule === undefined
    ? 'Use temporary servers and an invariant that names its table or key, or one that allows for skipped work.'
    : `If it may write a token or a counter before it gives up, ${addToRule(rule, ignoreLine(guessedNames(rule)))}`;
}
