/** Decides how many trials of a test run at once. */
import { availableParallelism, freemem, totalmem } from 'node:os';
import type { Load } from '../../base/platform/processes/load.ts';

/** The trials that are still to run. */
export interface TrialBacklog {
  /** How many may be active at once. */
  readonly active: number;
  readonly trials: number;
  /** The mean time for which one is active. */
  readonly trialMs: number;
}

/** An estimate for a set of servers with two instances of the program. */
const setBytes = 2 ** 30;
const maxActiveTrials = 12;
const maxRealPauses = 24;
/** Trials that mostly wait still need a processor at once when their wait ends. */
const maxActivePerCore = 4;
/** The rest of the machine absorbs the starts of programs, so that the other trials keep their leases. */
const minIdleShare = { toGrow: 1 / 3, toStay: 1 / 10 };
/** Every request of every trial passes through this process. */
const maxLoopUtilization = 0.6;

/** The most active trials that a test allows by itself. Their sets get half of the memory. */
export function activeLimit(): number {
  const limit = Math.min(maxActiveTrials, maxActivePerCore * availableParallelism());
  return Math.max(1, Math.min(limit, Math.floor(setsIn(totalmem()) / 2)));
}

/** The most real pauses that wait at once. Call it before their sets take memory. */
export function pauseLimit(): number {
  return Math.min(maxRealPauses, setsIn(freemem()));
}

/** A container may allow less than the machine has. */
function setsIn(memoryBytes: number): number {
  return Math.floor(Math.min(memoryBytes, process.constrainedMemory() || Infinity) / setBytes);
}

/** The start of its set delays the other trials, so it must save twice that time. */
function gainsFromOneMore(
  { active, trials, trialMs }: TrialBacklog,
  load: Load,
  startMs: number,
): boolean {
  const roundsWith = (count: number): number => Math.ceil(trials / count);
  return (
    (roundsWith(active) - roundsWith(active + 1)) * trialMs > 2 * startMs &&
    load.idleShare >= minIdleShare.toGrow &&
    load.loopUtilization <= maxLoopUtilization
  );
}

/**
 * The number of active trials at which growth will end, if each further one adds as much load as the present ones.
 * @param startMs the time that a further set needs before it runs trials at full speed
 */
export function wantedActive(backlog: TrialBacklog, load: Load, startMs: number): number {
  let { active } = backlog;
  // Later trials may be heavier, such as those that start new servers and processes.
  if (load.idleShare < minIdleShare.toStay && active > availableParallelism()) return active - 1;
  const loadWith = (count: number): Load => ({
    idleShare: 1 - ((1 - load.idleShare) * count) / backlog.active,
    loopUtilization: (load.loopUtilization * count) / backlog.active,
  });
  while (
    active < maxActiveTrials &&
    gainsFromOneMore({ ...backlog, active }, loadWith(active), startMs)
  )
    active += 1;
  return active;
}

/**
 * How many real pauses wait side by side. Each costs the start of a set, and takes its share of the waiting.
 * The sum of both is least at the square root.
 * @param totalMs the time that their trials would take one after the other
 */
export function wantedPauses(pauses: number, totalMs: number, startMs: number): number {
  return Math.floor(Math.min(pauses, Math.sqrt(totalMs / startMs)));
}
