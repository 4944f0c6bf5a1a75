/**
 * `cut`: A loses the lock service at a request and keeps running. The reply to that request is
 * delayed, so that A is still in its critical section when its lease ends and B takes over.
 */
import { lockChannel, type TrialSpec } from '../../chaos/model/app-report.ts';
import { pointText } from '../../chaos/model/trial-names.ts';
import { neverExpires, noTakeover, pointNotReached, afterTakeover } from './outcomes.ts';
import { pairsOf, pointsAfterTakeover } from './pairs.ts';
import { expireBeforeB, finish, note, runTo, takeOver } from './steps.ts';
import type { StrategyResult, ProgramFacts, Script, Strategy } from './strategy.ts';
import { cutOffSilenceMs, maxNaturalLeaseMs } from '../testbed/timing.ts';

export const cut: Strategy = {
  plan: ({ points }) => points.map((point) => ({ point })),
  // From its first point, A goes through all the later data requests.
  followUps: (finished) =>
    pairsOf(finished).filter(({ point }, at) => at === 0 || point.channel === lockChannel),
  run,
  fix: 'Stop when the lock is lost, and make the write conditional on a fencing token or on the state that was read',
};

function* run(plan: TrialSpec, program: ProgramFacts): Script<StrategyResult> {
  const { point, pair } = plan;
  const { leaseMs = 0, sectionMs } = program.profile;
  const held = yield* runTo({ point, at: 'request', suspends: 'all' });
  if (!held.A.held) return pointNotReached(plan, program, held);
  yield { type: 'cut', instance: 'A' };
  yield { type: 'deliver', instance: 'A', breakpoint: { point, at: 'reply' } };
  const natural = leaseMs <= maxNaturalLeaseMs && ({ only: 'wait' } as const);
  const taken = yield* takeOver(yield { ...expireBeforeB('was cut off'), ...natural }, pair);
  if (taken.unexpired === 'no-expiry') return neverExpires;
  yield { type: 'deliver', instance: 'A' };
  if (point.channel !== lockChannel) {
    yield note('A', `received the delayed reply to ${pointText(point)}`);
    const quietMs = cutOffSilenceMs + sectionMs;
    yield { type: 'wait', instance: 'A', until: 'quiet', quietMs, withinMs: program.timeoutMs };
  }
  const end = yield* finish(yield { type: 'heal', instance: 'A' }, program);
  if (!taken.takeover) return noTakeover(taken, end);
  // Each pair waits for a whole lease. One shows what A does to a lock that B holds.
  return {
    ...afterTakeover(plan, end, true),
    pairs: pointsAfterTakeover(taken, program).slice(0, 1),
  };
}
