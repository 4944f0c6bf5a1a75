/** Chooses the time at which the orders begin on a lab server, so that no result depends on the hour of the run. */
import { InputFileError } from '../../base/domain/errors.ts';
import type { Scenario } from '../../chaos/model/scenario.ts';
import { allStatements } from '../../chaos/model/sql-work.ts';
import type { OpenWork } from './reset.ts';

const startHour = 9;
const wednesday = 3;
const december = 11;
const hourMs = 3_600_000;
/** The real time must not overtake the start during a run. */
const leadMs = 2 * hourMs;
/** A year or a Unix time. */
const literalDate = /\b20[2-9]\d|\b1\d{9}/;

/** The next 09:00 UTC. */
export function nextMorningMs(nowMs: number): number {
  const morningMs = new Date(nowMs + leadMs).setUTCHours(startHour, 0, 0, 0);
  return morningMs < nowMs + leadMs ? morningMs + 24 * hourMs : morningMs;
}

/** The next morning that is far from the end of a week, a month and a year. */
export function ordinaryMorningMs(nowMs: number): number {
  const day = new Date(nextMorningMs(nowMs));
  while (day.getUTCDate() !== 15 || day.getUTCDay() !== wednesday || day.getUTCMonth() === december)
    day.setUTCDate(day.getUTCDate() + 1);
  return day.getTime();
}

/**
 * A file with dates was written for the present, so it begins as soon as possible, or else at the real time.
 * @param outcomesOf runs the work without a fault
 */
export async function withStartTime(
  open: OpenWork,
  { invariants }: Scenario,
  outcomesOf: (open: OpenWork) => Promise<string>,
): Promise<OpenWork> {
  const { work, database } = open;
  const probes = invariants.flatMap(({ probe }) => probe ?? []);
  const queries = probes.flatMap((probe) => (probe.kind === 'sql' ? probe.query : []));
  // A command or a service has a clock of its own.
  if (database.setTime === undefined || queries.length < probes.length) return open;
  const texts = [...work.setup, ...allStatements(work)].map(({ text }) => text).concat(queries);
  if (!texts.some((text) => literalDate.test(text)))
    return { ...open, startEpochMs: ordinaryMorningMs(Date.now()) };
  const moved = { ...open, startEpochMs: nextMorningMs(Date.now()) };
  const present = await outcomesOf(open);
  try {
    return (await outcomesOf(moved)) === present ? moved : open;
  } catch (error) {
    if (error instanceof InputFileError) return open;
    throw error;
  }
}
