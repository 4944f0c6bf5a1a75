/** Estimates the rest of a test from whichever resource runs out first. */
import { totalOf, type WorkLeft } from './trial-times.ts';

/** How many trials will run at once, if the processors allow it. */
export interface Capacity {
  readonly active: number;
  /** The real pauses that wait beside those. */
  readonly pause: number;
}

// Both shares are fitted to recorded and simulated tests.
/** Trials are added until a third of the processor time is idle, and removed at a tenth. */
const usualBusyShare = 0.8;
/** The share of the longest trial that no other overlaps at the end of a test. */
const tailShare = 0.75;

export function timeLeftMs(work: readonly WorkLeft[], { active, pause }: Capacity): number {
  const aside = pause === 0 ? [] : work.filter(({ isRealPause }) => isRealPause);
  const activeMs = totalOf(work, 'activeMs');
  // One real pause may always be active in addition.
  const lanesMs = Math.max(
    (activeMs - totalOf(aside, 'activeMs')) / active,
    activeMs / (active + Math.sign(aside.length)),
  );
  const processorsMs = Math.min(activeMs, totalOf(work, 'busyMs') / usualBusyShare);
  const pausesMs = totalOf(aside, 'elapsedMs') / Math.max(1, pause);
  const longestMs = Math.max(0, ...work.map(({ elapsedMs, trials }) => elapsedMs / trials));
  const tailMs = active + pause > 1 ? longestMs * tailShare : 0;
  return Math.max(Math.max(lanesMs, processorsMs, pausesMs) + tailMs, longestMs);
}
