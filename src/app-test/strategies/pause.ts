/** `pause`: A is stopped before a request, its lease ends, B takes over, and A resumes. */
import { Inconclusive } from '../inconclusive.ts';
import {
  neverExpires,
  noTakeover,
  pairNotReached,
  passed,
  pointNotReached,
  undelivered,
} from './outcomes.ts';
import { pairsOf, pointsAfterTakeover } from './pairs.ts';
import { finish, runTo, takeOver } from './steps.ts';
import type { Outcome, Place, ProgramFacts, Script, Strategy, TrialPlan } from './strategy.ts';

/** A leader that has sent nothing for this long is idle. */
const idleMs = 15;
const maxBusyMs = 1000;

export const pause: Strategy = {
  needsLock: true,
  plan: (program) => [...program.points.map((point) => ({ point })), ...idlePlaces(program)],
  followUps: pairsOf,
  run,
  fix: 'Make the write conditional on a fencing token, or on the state that was read',
};

/** A held request can time out and warn a leader. One that is paused between requests has no warning. */
function idlePlaces({ kind, profile, acquirePoints, points }: ProgramFacts): readonly Place[] {
  if (kind === 'job' || !profile.keepsLock) return [];
  return [...acquirePoints, ...points]
    .filter(({ writes, occurrence }) => writes && occurrence <= 1)
    .map((point) => ({ point, timing: 'after' }));
}

function* run(plan: TrialPlan, program: ProgramFacts): Script<Outcome> {
  const { point, pair } = plan;
  const isIdle = plan.timing === 'after';
  const held = yield* runTo({ point, at: isIdle ? 'reply' : 'request', suspends: 'all' }, plan);
  if (!held.A.held) return pointNotReached(plan, program, held);
  if (isIdle) {
    yield { type: 'deliver', instance: 'A' };
    yield { type: 'wait', instance: 'A', until: 'quiet', quietMs: idleMs, withinMs: maxBusyMs };
    yield { type: 'suspend', instance: 'A', what: 'all' };
  }
  yield { type: 'pause', instance: 'A' };
  const expired = yield { type: 'expire', instance: 'A', situation: 'was paused' };
  if (expired.unexpired === 'no-expiry') return neverExpires;
  const taken = yield* takeOver(expired, pair);
  const end = yield* finish(yield { type: 'resume', instance: 'A' }, program);
  if (!taken.takeover) return noTakeover(taken, end);
  const missing = end.evidence.find(({ holds }) => !holds);
  if (missing !== undefined) {
    throw new Inconclusive(
      'pause-not-proven',
      `program instance A kept running during the pause: ${missing.fact}`,
      'Run the program as a child process of app.command. For a container, check app.container.',
    );
  }
  const outcome = pairNotReached(plan, end) ?? undelivered(end, ['A', 'B']) ?? passed;
  return { ...outcome, pairs: isIdle ? [] : pointsAfterTakeover(taken) };
}
