/** Everything but a violation that keeps a test, or one of its faults, from passing. */
import { listOf } from '../../base/domain/amount.ts';
import { formatDuration } from '../../base/domain/duration.ts';
import { testTraitsOf } from '../fault-table/table.ts';
import { groupBy } from '../../base/domain/group-by.ts';
import { renewalInvariant, type AppProblem, type ProblemCode } from '../model/app-report.ts';
import type { PartProgress } from '../model/test-progress.ts';
import {
  isRequired,
  isUnfinished,
  mayHaveEndedEarly,
  partsOf,
  trialsOf,
  type TestFacts,
} from './test-facts.ts';
import { preventsPass, trialProblem, showsNeedForLock, unrepeatedTexts } from './trial.ts';
import { untestedFaults } from './untested.ts';
import { isUnder } from '../model/app-faults.ts';

export interface TestProblems {
  readonly all: readonly AppProblem[];
  /** The problems to print: without the gaps that a violation or another problem may explain. */
  readonly shown: readonly AppProblem[];
}

/** These problems can have affected any trial, even if only one trial noticed them. */
const sharedCodes: readonly ProblemCode[] = [
  'proxy-bypassed',
  'undecodable-traffic',
  'state-not-reset',
];

/** @param isListing `--list` ran no trial on purpose */
export function problemsOfTest(test: TestFacts, isListing: boolean): TestProblems {
  // A stored problem with `faults` came from this function, so it is computed again.
  const reported = test.problems.filter(({ faults }) => faults === undefined);
  if (isListing) return { all: reported, shown: distinct(reported) };
  const causes = [
    ...reported,
    ...acrossParts(test, (part) => trialProblems(test, part)),
    ...acrossParts(test, (part) => unjudgedBreaches(test, part)),
    ...unconfirmedFindings(test),
    ...untimedPauses(test),
  ];
  const unexplained = acrossParts(test, (part) =>
    reported.length > 0 || trialsOf(part, test.trials).some(preventsPass)
      ? []
      : gapsOfPart(test, part),
  );
  const lost = lostTrials(test);
  const unchecked = [uncheckedFaults, untestedRenewal, unwrittenInvariants].flatMap((of) =>
    of(test),
  );
  const isComplete = !mayHaveEndedEarly(test);
  const shown = [...causes, ...(isComplete ? lost : []), ...unexplained];
  return {
    all: [...causes, ...lost, ...acrossParts(test, (part) => gapsOfPart(test, part)), ...unchecked],
    shown: distinct([
      ...(isComplete && shown.length === 0 ? unchecked : shown),
      ...unpermittedFaults(test),
    ]),
  };
}

/** The required faults of a part that have no conclusive trial. */
export function gapsOfPart(test: TestFacts, part: PartProgress): readonly AppProblem[] {
  const trials = trialsOf(part, test.trials);
  const due = part.faults.filter(
    (fault) =>
      isRequired(fault, test) &&
      hasAllTrials(test, fault, [part]) &&
      !trials.some((trial) => trial.fault === fault && preventsPass(trial)),
  );
  return untestedFaults(due, trials);
}

/**
 * Whether this report should have every trial of the fault. It need not if it is a shard, or says why it ended
 * early.
 */
function hasAllTrials(test: TestFacts, fault: string, parts = partsOf(test)): boolean {
  return test.shard === undefined && !(isUnfinished(test, fault, parts) && mayHaveEndedEarly(test));
}

function trialProblems(test: TestFacts, part: PartProgress): readonly AppProblem[] {
  return trialsOf(part, test.trials).flatMap((trial) => {
    const problem = trialProblem(trial);
    if (problem === undefined) return [];
    return sharedCodes.includes(problem.code) ? problem : { ...problem, faults: [trial.fault] };
  });
}

/** A faulty lock client is a violation once the data is known to need the lock. Another shard may have shown that. */
function unjudgedBreaches(test: TestFacts, part: PartProgress): readonly AppProblem[] {
  const trials = trialsOf(part, test.trials);
  if (test.merged === undefined || !trials.some(showsNeedForLock)) return [];
  const { namedFaults } = test.progress;
  return trials
    .filter(
      ({ fault, breaches }) =>
        breaches !== undefined && testTraitsOf(fault).testsClient && !namedFaults.includes(fault),
    )
    .map(({ fault }) => ({
      code: 'invariant-unchecked',
      message: `the lock client broke its contract under ${fault}, and another shard showed that the data depends on the lock`,
      hint: `To get the finding, run the test with --fault ${fault}.`,
      faults: [fault],
    }));
}

function unconfirmedFindings({ findings }: TestFacts): readonly AppProblem[] {
  return findings
    .filter(({ confirmed, tolerated }) => !confirmed && tolerated === undefined)
    .map(({ invariant, unrepeated, fault }) => ({
      code: 'shortened-lease-only',
      message: `${invariant} was violated when fencepost ended the lease early, and was not confirmed${unrepeated === undefined ? ' with natural expiry' : `: ${unrepeatedTexts[unrepeated]}`}`,
      hint: `This can be a false alarm if the program correctly stops at its own lease deadline. To find out, ${unrepeated === 'unknown-lease' ? 'set lock.convention.lease' : 'give the program a lease of a few seconds, or run "fencepost test --natural-expiry"'}.`,
      faults: [fault],
    }));
}

function untimedPauses({ progress: { untimedFaults }, lock }: TestFacts): readonly AppProblem[] {
  if (untimedFaults === undefined) return [];
  const reason =
    lock.leaseMs === undefined
      ? unrepeatedTexts['unknown-lease']
      : `the lease of ${formatDuration(lock.leaseMs)} is too long to wait for`;
  const message = `no pause ran in real time, because ${reason}`;
  const hint =
    'Give the program a lease of a few seconds for the test. Or add the longest pause to test under "app": maxPause: 30s';
  return [{ code: 'pause-not-timed', message, hint, faults: untimedFaults }];
}

/** The IDs of the trials that ran, or that equal one that did. */
export function coveredTrials({ trials, equivalent }: TestFacts): ReadonlySet<string> {
  return new Set([...trials.map(({ id }) => id), ...(equivalent?.points ?? [])]);
}

function lostTrials(test: TestFacts): readonly AppProblem[] {
  const covered = coveredTrials(test);
  const lost = test.progress.expectedTrials.filter((id) => !covered.has(id));
  // A trial ID begins with its fault.
  return [...groupBy(lost, (id) => id.slice(0, id.indexOf(':')))]
    .filter(([fault]) => hasAllTrials(test, fault))
    .flatMap(([fault, ids]) => ids.map((id) => ({ ...lostTrial(id, test), faults: [fault] })));
}

function lostTrial(id: string, { merged }: TestFacts): AppProblem {
  if (merged === undefined)
    return {
      code: 'not-finished',
      message: `trial ${id} has no result`,
      hint: 'Run the test again.',
    };
  return {
    code: 'shard-mismatched',
    message: `no shard ran trial ${id}, because the program sent different requests on different shards`,
    hint: 'Make the program do the same work on every machine, or run without --shard.',
  };
}

/**
 * A fault that the user named cannot pass on the lock alone, if the file asks for a check of the data.
 * A fault that aborts the work has its data compared in each trial instead.
 */
function uncheckedFaults(test: TestFacts): readonly AppProblem[] {
  const { namedFaults, serialOnly } = test.progress;
  const [rule] = serialOnly;
  if (rule === undefined || test.origin?.only !== undefined) return [];
  return namedFaults
    .filter((fault) => test.faults.includes(fault) && testTraitsOf(fault).aborts === undefined)
    .filter((fault) => !serialOnly.some((one) => isUnder(one, fault)))
    .map((fault) => ({
      code: 'invariant-unchecked',
      message: `no invariant checks the data under ${fault}`,
      hint: `Add an invariant that must be satisfied after this fault, or set in ${rule.name}: under: [${[...rule.under, fault].join(', ')}]`,
      faults: [fault],
    }));
}

/** They affect no other fault. */
function unpermittedFaults(test: TestFacts): readonly AppProblem[] {
  return test.skippedFaults
    .filter(({ lacksPermission }) => lacksPermission === true && test.progress.isDefault)
    .map(({ fault, reason }) => ({
      code: 'not-permitted',
      message: `${fault} did not run: ${reason}`,
      hint: 'Permit it, or use --lab. To test without it, select the other faults with "fencepost test --fault".',
      faults: [],
    }));
}

/** An invariant on tables that no trial wrote could not have failed. */
function unwrittenInvariants(test: TestFacts): readonly AppProblem[] {
  const { trials, faults, origin } = test;
  if (origin?.only !== undefined || !faults.every((fault) => hasAllTrials(test, fault))) return [];
  return [...new Set(trials.flatMap(({ unwritten = [] }) => unwritten))]
    .filter((name) => !trials.some(({ exercised }) => exercised?.includes(name)))
    .map((name) => ({
      code: 'invariant-unchecked',
      message: `${name} was not tested, because no trial wrote a table that it reads`,
      hint: 'Give the program that work in "prepare" or "setup". If a rare job does it, run that job once from a script. Otherwise remove the invariant.',
      faults,
      invariant: name,
    }));
}

/** With `lock.mustRenew`, a pass needs a trial that showed whether the client keeps its lease. */
function untestedRenewal(test: TestFacts): readonly AppProblem[] {
  const fault = 'slow-holder';
  const { trials, skippedFaults, origin } = test;
  if (test.progress.mustRenew !== true || origin?.only !== undefined) return [];
  const isTested = trials.some(({ exercised }) => exercised?.includes(renewalInvariant));
  if (isTested || !hasAllTrials(test, fault)) return [];
  const reason =
    skippedFaults.find((one) => one.fault === fault)?.reason ??
    trials.find((one) => one.fault === fault)?.note ??
    'no trial showed a recognized lease while a slow step let its renewals through';
  const message = `lock.mustRenew is set, but the renewal was not tested: ${reason}`;
  const hint = `Make ${fault} apply, for example with a shorter lease or with lock.name. Otherwise remove lock.mustRenew.`;
  return [{ code: 'invariant-unchecked', message, hint, faults: [fault] }];
}

/** A problem that only some combinations of operations have is preceded by their names. */
function acrossParts(
  test: TestFacts,
  problemsOf: (part: PartProgress) => readonly AppProblem[],
): readonly AppProblem[] {
  const parts = partsOf(test);
  const found = parts.flatMap((part) => problemsOf(part).map((problem) => ({ part, problem })));
  return [...groupBy(found, ({ problem }) => problem.message).values()].flatMap((group) => {
    const names = new Set(group.flatMap(({ part }) => part.combination ?? []));
    const prefix = names.size === 0 || names.size === parts.length ? '' : `${listOf([...names])}: `;
    return group.map(({ problem }) => ({ ...problem, message: prefix + problem.message }));
  });
}

/** Merges the problems that have the same message, and joins their faults. */
function distinct(problems: readonly AppProblem[]): readonly AppProblem[] {
  return [...groupBy(problems, ({ message }) => message).values()].flatMap((group) => {
    const shared = group.find(({ faults }) => faults === undefined);
    const faults = [...new Set(group.flatMap((one) => one.faults ?? []))];
    return shared ?? group.slice(0, 1).map((first) => ({ ...first, faults }));
  });
}
