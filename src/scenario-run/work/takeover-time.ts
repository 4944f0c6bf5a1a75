/**
 * Chooses the pauses with which the orders run. The longest is always among them. A shorter one is added
 * if it has other results, as when a lease has run out but the deadline of the job has not.
 */
import { formatDuration } from '../../base/domain/duration.ts';
import type { Scenario } from '../../chaos/model/scenario.ts';
import { allStatements } from '../../chaos/model/sql-work.ts';
import type { CompiledWork } from './compile.ts';
import { literalTimeProblem } from './literal-times.ts';
import {
  isExhaustive,
  operationPairs,
  timeless,
  upTo,
  type StatementOrder,
  type TakeoverTime,
} from './orders.ts';
import type { PlayOrder } from './replayer.ts';
import type { OpenWork } from './reset.ts';
import { isClean, sampleOf, signatureOf, type Sample } from './samples.ts';

const minuteMs = 60_000;
const hourMs = 60 * minuteMs;
const dayMs = 24 * hourMs;
export const defaultMaxPauseMs = 32 * dayMs;
/** Each lies between two common lengths of a lease. */
const usualPausesMs = [
  7000,
  45_000,
  4 * minuteMs,
  12 * minuteMs,
  45 * minuteMs,
  5 * hourMs,
  23 * hourMs,
  4 * dayMs,
  defaultMaxPauseMs,
];

/** The samples of all pairs of operations, with one pause. */
interface Survey {
  readonly pauseMs: number;
  readonly samples: readonly Sample[];
  readonly signature: string;
}

export async function findTakeoverTime(
  open: OpenWork,
  { lock, invariants }: Scenario,
  play: PlayOrder,
): Promise<TakeoverTime> {
  const { work, database } = open;
  if (await needsNoPauses(open, invariants)) return timeless;
  const fixedClock = await database.findFixedClock([
    ...allStatements(work).map(({ text }) => text),
    ...invariants.flatMap(({ probe }) => (probe?.kind === 'sql' ? probe.query : [])),
  ]);
  const time = await (fixedClock === undefined
    ? movedTime(open, play)
    : awaitedTime(open, lock.leaseMs, fixedClock, play));
  return { ...time, problem: time.problem ?? (await literalTimeProblem(work, play)) };
}

/** Pauses double the orders. Short work gets them anyway, because there they cost little. */
async function needsNoPauses(
  { work, database }: OpenWork,
  invariants: Scenario['invariants'],
): Promise<boolean> {
  if (database.isClockFree === undefined || isExhaustive(operationPairs(work), 'overlap'))
    return false;
  const probes = invariants.flatMap(({ probe }) => probe ?? []);
  const queries = probes.flatMap((probe) => (probe.kind === 'sql' ? probe.query : []));
  // A command or a service may ask the database for the time.
  if (queries.length < probes.length) return false;
  const statements = allStatements(work).map(({ parts }) =>
    parts.map((part) => (typeof part === 'string' ? part : 'NULL')).join(''),
  );
  return database.isClockFree([...statements, ...queries]);
}

async function surveyOf(
  work: CompiledWork,
  pauseMs: number,
  play: PlayOrder,
  waits = false,
): Promise<Survey> {
  const samples = [];
  for (const holders of operationPairs(work))
    samples.push(await sampleOf(holders, pauseMs, play, waits));
  return {
    pauseMs,
    samples,
    signature: signatureOf(samples.flatMap(({ interrupted, inTurn }) => [...interrupted, inTurn])),
  };
}

async function movedTime(open: OpenWork, play: PlayOrder): Promise<TakeoverTime> {
  const { work } = open;
  const { maxPauseMs } = work;
  const midnightMs = untilMidnightMs(open);
  const [todayMs, tomorrowMs] = [midnightMs - 20 * minuteMs, midnightMs + 1000];
  // A run takes time, so a pause that ends just before midnight would soon end after it.
  const candidatesMs =
    maxPauseMs === undefined
      ? [...usualPausesMs.filter((ms) => ms < todayMs || ms > tomorrowMs), todayMs, tomorrowMs]
      : [...usualPausesMs.filter((ms) => ms < maxPauseMs), maxPauseMs];
  let last = await surveyOf(work, 0, play);
  const surveys = [last];
  for (const pauseMs of candidatesMs.filter((ms) => ms > 0).sort((a, b) => a - b)) {
    const next = await surveyOf(work, pauseMs, play);
    const isCalendar =
      pauseMs > dayMs || (pauseMs === tomorrowMs && (await lastsUntilMidnight(open, last, play)));
    const change = maxPauseMs === undefined ? periodChange(last, next, isCalendar) : undefined;
    if (change !== undefined)
      return { ...distinctPauses(surveys), ...limitAt(last, change, isCalendar) };
    surveys.push(next);
    last = next;
  }
  return distinctPauses(surveys);
}

function untilMidnightMs({ startEpochMs = Date.now() }: OpenWork): number {
  return dayMs - (startEpochMs % dayMs);
}

/** If not, a lease only happens to end near midnight. */
async function lastsUntilMidnight(
  open: OpenWork,
  { signature }: Survey,
  play: PlayOrder,
): Promise<boolean> {
  return (
    (await surveyOf(open.work, Math.max(0, untilMidnightMs(open) - minuteMs), play)).signature ===
    signature
  );
}

/** Each series of equal results is represented by its longest pause, and the first by no pause. */
function distinctPauses(surveys: readonly Survey[]): TakeoverTime {
  const ends = surveys.filter(({ signature }, at) => signature !== surveys[at + 1]?.signature);
  const isDecisive = ends.length > 1;
  const pausesMs = ends
    .slice(isDecisive ? 1 : 0)
    .map(({ pauseMs }) => pauseMs)
    .filter((ms) => ms > 0);
  return { pausesMs, isDecisive, isReal: false };
}

/** What the longer pause changes without any fault, as when a quota is renewed or a partition is missing. */
function periodChange(before: Survey, after: Survey, isCalendar: boolean): string | undefined {
  if (lacksPartition(after) && !lacksPartition(before))
    return 'a table has no partition for that time';
  for (const [at, { holders, inTurn }] of after.samples.entries()) {
    const earlier = before.samples[at]?.inTurn;
    if (earlier === undefined || !isClean(earlier)) continue;
    if (!isClean(inTurn))
      return (
        inTurn.doubt ?? `${inTurn.violated.join(', ')} is violated even if the workers take turns`
      );
    const isRepeated = holders[0].operation === holders[1].operation;
    if (isCalendar && isRepeated && signatureOf([earlier]) !== signatureOf([inTurn]))
      return 'repeating finished work has another result';
  }
  return undefined;
}

/** PostgreSQL has no error code of its own for this. */
function lacksPartition({ samples }: Survey): boolean {
  return samples
    .flatMap(({ interrupted, inTurn }) => [...interrupted, inTurn])
    .some(({ statements }) =>
      statements.some(({ result }) => /\bno partition (?:of|for)\b/.test(result)),
    );
}

/** A shorter period cannot be told from a lease that lets finished work be repeated. */
function limitAt(
  { pauseMs }: Survey,
  change: string,
  isCalendar: boolean,
): Pick<TakeoverTime, 'leftOut' | 'problem'> {
  const [pause, reason] = [formatDuration(pauseMs), `after a longer time, ${change}`];
  if (isCalendar && pauseMs >= hourMs)
    return {
      leftOut: `pauses above ${pause} (set resource.maxPause to test them), because ${reason}`,
    };
  return {
    problem: `no takeover was tested after more than ${pause}: ${reason}. Set resource.maxPause to the longest pause that the invariants must survive`,
  };
}

/** The orders really wait, for at most one lease of the lock. */
async function awaitedTime(
  { work, database }: OpenWork,
  leaseMs: number,
  fixedClock: string,
  play: PlayOrder,
): Promise<TakeoverTime> {
  const { maxPauseMs } = work;
  const waitMs = Math.min(leaseMs, maxPauseMs ?? leaseMs);
  const { isDecisive, pausesMs } = distinctPauses([
    await surveyOf(work, 0, play),
    await surveyOf(work, waitMs, play, true),
  ]);
  const time = { pausesMs, isDecisive, isReal: true };
  if (waitMs === maxPauseMs) return time;
  const limit = `${formatDuration(waitMs)}, because ${fixedClock} may read a clock that fencepost cannot move on this database`;
  if (isDecisive && maxPauseMs === undefined) return { ...time, leftOut: `pauses above ${limit}` };
  const remedy = database.clockRemedy ?? "Use the lab's database on Linux";
  return {
    ...time,
    pausesMs: isDecisive ? pausesMs : [],
    problem: `no takeover was tested after more than ${limit}. ${remedy}, or make your own lease shorter than lock.lease. If the statements keep no lease, set resource.maxPause: 1ms`,
  };
}

/** Bisects round durations. @returns undefined if the order also violates without a pause */
export async function shortestPauseMs(
  order: StatementOrder,
  { isReal }: TakeoverTime,
  play: PlayOrder,
): Promise<number | undefined> {
  const violates = async (elapsedMs: number): Promise<boolean> =>
    (await play({ ...order, elapsedMs })).violated.length > 0;
  if (await violates(0)) return undefined;
  if (isReal) return order.elapsedMs;
  // The survey has often run this order with the usual pauses, so they narrow the search at no cost.
  const coarseMs = usualPausesMs.filter((ms) => ms < order.elapsedMs);
  const upperMs = (await firstThat(violates, coarseMs)) ?? order.elapsedMs;
  const lowerMs = coarseMs.findLast((ms) => ms < upperMs) ?? 0;
  const roundMs = [
    ...multiples(1000, 59),
    ...multiples(minuteMs, 59),
    ...multiples(hourMs, 23),
    ...multiples(dayMs, 400),
  ].filter((ms) => ms >= lowerMs && ms < upperMs);
  // A column may store whole seconds.
  return (await firstThat((ms) => violates(ms < minuteMs ? ms : ms + 2000), roundMs)) ?? upperMs;
}

function multiples(unitMs: number, count: number): readonly number[] {
  return upTo(count).map((n) => n * unitMs);
}

/** Assumes that every longer pause violates too. */
async function firstThat(
  violates: (pauseMs: number) => Promise<boolean>,
  pausesMs: readonly number[],
): Promise<number | undefined> {
  let [low, high] = [0, pausesMs.length];
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    if (await violates(pausesMs[middle] ?? 0)) high = middle;
    else low = middle + 1;
  }
  return pausesMs[low];
}
