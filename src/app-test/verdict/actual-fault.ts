/** A trial is judged by the fault that really occurred, which is not always the planned one. */
import { testTraitsOf } from '../../chaos/fault-table/table.ts';
import type { InstanceName } from '../../chaos/model/app-report.ts';
import type { BaselineRecord } from '../record/result.ts';
import type { ScheduleEnding, TrialFacts } from '../record/trial.ts';
import { lagGuess, type Guess } from './guess.ts';
import { isShutOut } from './interruptions.ts';
import { isGrantedAt, wasLost } from './renewals.ts';
import { unrenewedGrant } from './required-renewal.ts';

/** The facts of a trial under the fault that really occurred. */
export interface ActualFacts {
  readonly facts: TrialFacts;
  /** Set if `facts` rest on a guess. `otherwise` has the facts that apply if the guess is wrong. */
  readonly guess?: (Guess & { readonly otherwise: TrialFacts }) | undefined;
}

/** @param hasDamage whether an invariant on the data is violated */
export function asItHappened(
  recorded: TrialFacts,
  lock: BaselineRecord['lock'],
  hasDamage: (facts: TrialFacts) => boolean,
): ActualFacts {
  const { ending, disturbance } = recorded;
  const planned = { ...recorded, fault: ending.countsAs ?? recorded.fault };
  if (failedToRenew(planned)) return withoutToleratedPause(planned);
  const mayLapse = ending.disturbed === true || testTraitsOf(recorded.fault).testsClient;
  const isStale = mayLapse && staleWorkers(recorded).length > 0;
  if (isStale) return asPause(planned, { disturbed: false, unfinished: false }, lock);
  if (ending.unfinished === true) return { facts: planned };
  if (ending.disturbed === true)
    return disturbance?.fault === 'pause' ? asPause(planned, {}, lock) : asTimeout(planned);
  return isShutOut(planned) && hasDamage(planned) ? asShutOut(planned) : { facts: planned };
}

function failedToRenew(facts: TrialFacts): boolean {
  const { observation, grants } = facts;
  if (unrenewedGrant(facts) !== undefined) return true;
  return (
    observation?.kind === 'stopped-renewing' &&
    grants.some(({ instance, end }) => instance === 'A' && end === 'expired')
  );
}

/** A client that renews, or must renew, keeps its lock while it runs. A tolerated `pause` applies only if the machine stalled. */
function withoutToleratedPause(planned: TrialFacts): ActualFacts {
  const lag = lagGuess(planned, planned.timing?.leaseMs ?? Infinity);
  return {
    facts: { ...planned, failedToRenew: true },
    guess: lag && { ...lag, otherwise: planned },
  };
}

/**
 * Judges a trial as a `pause`.
 * @param change overrides the ending, so that work after a lost lease is judged as in a planned pause
 */
function asPause(
  planned: TrialFacts,
  change: Partial<ScheduleEnding>,
  lock: BaselineRecord['lock'],
): ActualFacts {
  const ending = { ...planned.ending, ...change, need: 'lost-lease' } as const;
  const facts = { ...planned, fault: 'pause', isStrict: false, ending };
  if (lock !== 'guessed') return { facts };
  const name = planned.grants[0]?.name ?? 'NAME';
  const claim = `${name} is a lock, whose lease ended while fencepost delayed its holder`;
  const hint = `If it is, add under "lock" in the file: name: ${JSON.stringify(name)}`;
  return { facts, guess: { claim, hint, otherwise: { ...facts, fault: planned.fault } } };
}

function asTimeout(planned: TrialFacts): ActualFacts {
  const ending = { ...planned.ending, need: 'failed-request' } as const;
  const facts = { ...planned, fault: 'lose-reply', ending };
  if (planned.disturbance?.isObserved === true) return { facts };
  const claim = `a client timed out because of fencepost's delay, which makes the trial a lose-reply instead of ${planned.fault}`;
  const hint = `Raise the timeouts of the program's clients for the test. Or treat both faults alike in "tolerate" and in a serial invariant: under: [${planned.fault}, lose-reply]`;
  return { facts, guess: { claim, hint, otherwise: { ...facts, fault: planned.fault } } };
}

function asShutOut(planned: TrialFacts): ActualFacts {
  const claim = 'A left a lock that fencepost does not follow, so that B could not run';
  const note = 'A seems to have left a lock that fencepost does not follow, so B could not run';
  const hint =
    'If it did, declare that lock in the file, so that fencepost can end its lease: lock: { system: SYSTEM, name: NAME }';
  return {
    facts: { ...planned, ending: { outcome: 'not-reached', note, unfinished: true } },
    guess: { claim, hint, otherwise: planned },
  };
}

/** The instances whose guarded work reached its server after their lease had ended. */
export function staleWorkers(facts: TrialFacts): readonly InstanceName[] {
  const lost = facts.grants.filter((grant) => wasLost(grant, facts));
  return lost.flatMap(({ instance, toMs = Infinity }) => {
    const isStale = facts.requests
      .filter((one) => one.instance === instance && one.guarded && !one.rerun)
      .some((one) => {
        const atMs = one.committedMs ?? one.atMs;
        return atMs > toMs && !isGrantedAt(facts, one, atMs);
      });
    return isStale ? instance : [];
  });
}

/** Whether fencepost did something that can make a correct operation fail. */
export function hasFault({ fault, ending }: TrialFacts): boolean {
  return fault !== 'overlap' || ending.need !== undefined;
}
