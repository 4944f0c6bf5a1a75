/**
 * Finds out whether the statements keep a lease of their own, such as `lease_until < now()`. The first
 * holder stops after each commit, time passes, and the second holder shows how far it gets.
 */
import { formatDuration } from '../../domain/duration.ts';
import { allStatements } from '../../domain/run/sql-work.ts';
import {
  growingTokens,
  holderPairs,
  interruptedTurns,
  inTurnOrder,
  timeless,
  type HolderPair,
  type TakeoverTime,
} from './orders.ts';
import { playAll, type OrderResult, type PlayOrder } from './replayer.ts';
import type { OpenWork } from './reset.ts';

const minuteMs = 60_000;
const hourMs = 60 * minuteMs;
const longerWaitsMs = [minuteMs, 10 * minuteMs, hourMs, 6 * hourMs, 48 * hourMs, 32 * 24 * hourMs];

/** What happens if this much time passes at a takeover. */
interface Sample {
  readonly elapsedMs: number;
  /** The statements of the second holder that took effect while the first had not finished. */
  readonly progress: number;
  /** The second holder got less far than it does on fresh data. */
  readonly isHeldBack: boolean;
  readonly failsInTurn: boolean;
  readonly doubt: string | undefined;
  /** Equal if every statement and invariant had the same result. */
  readonly signature: string;
}

export async function findTakeoverTime(
  { work, database }: OpenWork,
  leaseMs: number,
  play: PlayOrder,
): Promise<TakeoverTime> {
  const clock = await database.clockOf(allStatements(work).map(({ text }) => text));
  if (clock === 'unused') return timeless;
  const isReal = clock === 'fixed';
  const pairs = holderPairs(work, growingTokens);
  const sample = (elapsedMs: number): Promise<Sample> => sampleOf(pairs, elapsedMs, play, isReal);
  const [atOnce, afterLease] = [await sample(0), await sample(leaseMs)];
  const usual = { elapsedMs: afterLease.signature === atOnce.signature ? 0 : leaseMs, isReal };
  if (isReal) {
    const isUntested = afterLease.isHeldBack && afterLease.progress <= atOnce.progress;
    return isUntested ? { ...usual, problem: fixedClockProblem(leaseMs) } : usual;
  }
  const later: Sample[] = [];
  for (const waitMs of longerWaitsMs.filter((one) => one > leaseMs))
    later.push(await sample(waitMs));
  const further = later.filter(
    ({ progress, doubt }) => progress > afterLease.progress || doubt !== afterLease.doubt,
  );
  const [best] = further
    .filter(({ failsInTurn }) => !failsInTurn)
    .sort((a, b) => b.progress - a.progress);
  if (best !== undefined) return { elapsedMs: best.elapsedMs, isReal };
  if (further[0] === undefined || afterLease.progress > atOnce.progress) return usual;
  return { ...usual, problem: periodProblem(further[0].elapsedMs) };
}

async function sampleOf(
  pairs: readonly HolderPair[],
  elapsedMs: number,
  play: PlayOrder,
  waits: boolean,
): Promise<Sample> {
  const interrupted: OrderResult[] = [];
  let isHeldBack = false;
  let progress = 0;
  for (const holders of pairs) {
    const orders = holders[0].operation.stops
      .slice(0, -1)
      .flatMap(({ statement }, index) =>
        statement === undefined
          ? { holders, turns: interruptedTurns(holders, index + 1), elapsedMs }
          : [],
      );
    const fresh = await play({ holders, turns: interruptedTurns(holders, 0), elapsedMs: 0 });
    const results = await playAll(play, orders, waits);
    for (const result of results) {
      const own = progressOf(holders, result);
      isHeldBack ||= own < progressOf(holders, fresh);
      progress += own;
    }
    interrupted.push(...results);
  }
  const inTurn = await playAll(
    play,
    pairs.map((holders) => inTurnOrder(holders, elapsedMs)),
    waits,
  );
  const outcomes = [...interrupted, ...inTurn].map(({ statements, violated }) => [
    statements.map(({ outcome, rowCount }) => [outcome, rowCount]),
    violated,
  ]);
  return {
    elapsedMs,
    progress,
    isHeldBack,
    failsInTurn: inTurn.some(({ violated }) => violated.length > 0),
    doubt: interrupted.find(({ doubt }) => doubt !== undefined)?.doubt,
    signature: JSON.stringify(outcomes),
  };
}

function progressOf([, second]: HolderPair, { statements }: OrderResult): number {
  return statements.filter(
    ({ worker, outcome, rowCount }) =>
      worker === second.worker && outcome === 'committed' && rowCount !== 0,
  ).length;
}

function fixedClockProblem(leaseMs: number): string {
  return `the statements may keep a lease of their own that never ran out, so no takeover was tested: the second holder is still turned away after ${formatDuration(leaseMs)}, and a function, view or default reads a clock that fencepost cannot move. Make that lease shorter than lock.lease, or pass now() from the statement`;
}

function periodProblem(elapsedMs: number): string {
  return `no takeover was tested: the statements let the second holder in after at most ${formatDuration(elapsedMs)}, but an invariant then fails even if the holders work in turn. If that time is a lease, make it shorter than lock.lease. If the work may be repeated after it, replace the clock by a fixed time`;
}
