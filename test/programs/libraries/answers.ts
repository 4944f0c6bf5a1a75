/**
 * Derives the cells of the comparison from trials. A program prints `acquired`, then `lost` or
 * `continued`, then `released`. It prints `failed` if the acquire or the release reported an error,
 * and `unhandled` for a rejection that it could not catch.
 */
import type { InstanceName, TrialEvent } from '../../../src/chaos/model/app-report.ts';
import { leaseMs } from './libraries.ts';
import type { MeasuredTrial } from './measure.ts';

export type Answer = (trials: readonly MeasuredTrial[]) => string;

const unknown = 'unknown';

const eventsOf = ({ events }: MeasuredTrial, name: InstanceName, wanted: TrialEvent['kind']) =>
  events.filter(({ instance, kind }) => instance === name && kind === wanted);
const violated = ({ violations }: MeasuredTrial, name: string) =>
  violations.some(({ invariant }) => invariant === name);
/** A request that ZooKeeper refuses along with the session is `not-delivered`. */
export const isConclusive = ({ outcome, evidence, problem, harmsOnOneHost }: MeasuredTrial) =>
  (['passed', 'violated', 'not-delivered'].includes(outcome) ||
    (problem?.code === 'invariant-unchecked' && harmsOnOneHost.length > 0)) &&
  evidence.every(({ holds }) => holds);

function ofTrial(role: string, answer: (trial: MeasuredTrial) => string): Answer {
  return (trials) => {
    const trial = trials.find((one) => one.role === role);
    if (trial === undefined) return 'not sent';
    return isConclusive(trial) ? answer(trial) : unknown;
  };
}

export const noticesLoss = (fault: string) =>
  ofTrial(`${fault} work`, ({ output }) => {
    if (output.includes('lost')) return 'yes';
    if (!output.includes('continued')) return unknown;
    if (output.includes('failed')) return 'only at release';
    return output.includes('released') ? '**no**' : unknown;
  });

export const harmsOther =
  (fault: string): Answer =>
  (all) => {
    const trials = all.filter((trial) => trial.fault === fault && trial.pair !== undefined);
    const harms = Object.entries({ release: 'no-foreign-release', renew: 'no-foreign-renewal' })
      .filter(([effect, invariant]) =>
        trials.some((trial) => violated(trial, invariant) || trial.harmsOnOneHost.includes(effect)),
      )
      .map(([effect]) => `${effect}s`);
    if (harms.length > 0) return `**${harms.join(' and ')} it**`;
    // B's own release shows that its lock outlasted everything that A did.
    const intact = (trial: MeasuredTrial) =>
      isConclusive(trial) && eventsOf(trial, 'B', 'release').length > 0;
    return trials.length > 0 && trials.every(intact) ? 'no' : unknown;
  };

export const afterCrash = ofTrial('crash acquire', (trial) => {
  if (violated(trial, 'lock-expires')) return '**without expiry**';
  return trial.takeover ? 'until it expires' : unknown;
});

export const lostAcquire = ofTrial('lose-reply acquire', (trial) => {
  if (violated(trial, 'lock-expires')) return '**blocks indefinitely**';
  if (trial.output.includes('unhandled')) return '**unhandled rejection**';
  if (!trial.output.includes('acquired'))
    return trial.output.includes('failed') ? 'fails' : unknown;
  const [first] = eventsOf(trial, 'A', 'acquire');
  const work = eventsOf(trial, 'A', 'request').find(({ channel }) => channel === 'work');
  if (first === undefined || work === undefined) return unknown;
  const freedMs = Math.min(work.atMs, eventsOf(trial, 'A', 'release')[0]?.atMs ?? Infinity);
  return freedMs - first.atMs < 0.9 * leaseMs ? 'recovers' : '**blocks for one lease**';
});

export const lostRenewal = ofTrial('lose-reply renew', ({ output }) => {
  if (output.includes('lost')) return 'reports an error';
  return output.includes('continued') ? 'continues' : unknown;
});

export const leavesLock: Answer = (all) => {
  const trials = all.filter(({ fault }) => fault === 'lose-reply');
  const left = trials.filter((trial) =>
    eventsOf(trial, 'A', 'fault').some(({ text }) => text === 'left its lock behind'),
  );
  if (left.length > 0) return `**after ${left.map(({ point }) => point.lockEffect).join(', ')}**`;
  const released = (trial: MeasuredTrial) =>
    isConclusive(trial) && eventsOf(trial, 'A', 'release').length > 0;
  return trials.length > 0 && trials.every(released) ? 'no' : unknown;
};
