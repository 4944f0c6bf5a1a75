/** Measures how busy the machine and this process are. */
import { availableParallelism, cpus, loadavg } from 'node:os';
import type { EventLoopUtilization } from 'node:perf_hooks';

export interface LoadSample {
  readonly atMs: number;
  /** The mean idle time of a processor since the machine started. */
  readonly idleMs: number;
  readonly loop: EventLoopUtilization;
}

/** Both are between 0 and 1. */
export interface Load {
  readonly idleShare: number;
  /** It includes the time for which a processor quota has held this process back. */
  readonly loopUtilization: number;
}

const overloadPerCore = 5;

/** Whether a process has recently had to wait for several others before it got a processor. */
export function isOverloaded(): boolean {
  return (loadavg()[0] ?? 0) > overloadPerCore * availableParallelism();
}

export function sampleLoad(): LoadSample {
  const all = cpus();
  return {
    atMs: performance.now(),
    idleMs: all.reduce((sum, { times }) => sum + times.idle, 0) / all.length,
    loop: performance.eventLoopUtilization(),
  };
}

/** The load average would still count a build that has just ended. */
export function loadBetween(from: LoadSample, to: LoadSample): Load {
  return {
    idleShare: (to.idleMs - from.idleMs) / (to.atMs - from.atMs),
    loopUtilization: performance.eventLoopUtilization(to.loop, from.loop).utilization,
  };
}
