/** Decides when a test gains from a further set of servers. */
import { availableParallelism, freemem, totalmem } from 'node:os';
import type { Load } from '../../base/platform/processes/load.ts';
import { isCoreFault } from '../../chaos/model/core.ts';
import type { Baseline } from '../baseline/baseline.ts';
import { usualPauseMs } from '../strategies/real-pause.ts';
import { rowPrecisionMs } from '../testbed/timing.ts';
import type { TrialSelections } from './selection.ts';

/** The trials that are still to run on the present sets. */
export interface TrialBacklog {
  readonly sets: number;
  readonly trials: number;
  /** The mean time of one. */
  readonly trialMs: number;
}

/** The start of the servers of a set, with their data. */
const serversStartMs = 3000;
/** An estimate for a set of servers with two instances of the program. */
const setBytes = 2 ** 30;
const maxSets = 12;
/** Trials that mostly wait still need a processor at once when their wait ends. */
const maxSetsPerCore = 4;
/** The rest of the machine absorbs the starts of programs, so that the other trials keep their leases. */
const minIdleShare = 1 / 3;
/** Every request of every trial passes through this process. */
const maxLoopUtilization = 0.6;

/** The most sets that a test opens by itself, apart from those for real pauses. They get half of the memory. */
export function setLimit(): number {
  const memoryBytes = Math.min(totalmem(), process.constrainedMemory() || Infinity);
  const limit = Math.min(maxSets, maxSetsPerCore * availableParallelism());
  return Math.max(1, Math.min(limit, Math.floor(memoryBytes / 2 / setBytes)));
}

export function setStartMs({ profile }: Pick<Baseline, 'profile'>): number {
  return serversStartMs + 2 * profile.startupMs;
}

/** Its start delays the other trials, so it must save twice that time. */
function gainsFromSet(
  { sets, trials, trialMs }: TrialBacklog,
  load: Load,
  startMs: number,
): boolean {
  const roundsWith = (count: number): number => Math.ceil(trials / count);
  return (
    (roundsWith(sets) - roundsWith(sets + 1)) * trialMs > 2 * startMs &&
    load.idleShare >= minIdleShare &&
    load.loopUtilization <= maxLoopUtilization
  );
}

/** The number of sets at which growth will end, if each further one adds as much load as the present ones. */
export function wantedSets(backlog: TrialBacklog, load: Load, startMs: number): number {
  const loadWith = (sets: number): Load => ({
    idleShare: 1 - ((1 - load.idleShare) * sets) / backlog.sets,
    loopUtilization: (load.loopUtilization * sets) / backlog.sets,
  });
  let { sets } = backlog;
  while (sets < maxSets && gainsFromSet({ ...backlog, sets }, loadWith(sets), startMs)) sets += 1;
  return sets;
}

/**
 * How many further sets of servers the real pauses get. Each costs a start, and takes its share of the waiting.
 * The sum of both is least at the square root.
 */
export function pauseSets(baseline: Baseline, selections: TrialSelections): number {
  const pauses = [...selections].flatMap(([fault, { selected }]) =>
    isCoreFault(fault) ? selected : [],
  );
  const pauseMs = usualPauseMs(baseline);
  const waitsMs = pauseMs === 0 ? 0 : pauses.length * (pauseMs + rowPrecisionMs);
  const best = Math.sqrt(waitsMs / setStartMs(baseline));
  const limit = Math.min(pauses.length, maxSets, freemem() / setBytes);
  const sets = Math.floor(Math.min(best, limit));
  return sets > 1 ? sets : 0;
}
