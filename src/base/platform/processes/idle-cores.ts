/** How many more processes this machine could keep busy. */
import { availableParallelism, cpus, loadavg } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';

const sampleMs = 200;
/** Each trial that runs beside another has its own servers, and two instances of the program. */
const maxParallelism = 4;
const overloadPerCore = 5;

/** How many trials to run side by side, unless the user says. */
export async function idleParallelism(): Promise<number> {
  return Math.min(maxParallelism, await idleCores());
}

/** Whether a process has recently had to wait for several others before it got a processor. */
export function isOverloaded(): boolean {
  return (loadavg()[0] ?? 0) > overloadPerCore * availableParallelism();
}

function idleMs(): number {
  return cpus().reduce((sum, { times }) => sum + times.idle, 0);
}

/** At least 1. The load average would still count a build that has just ended. */
async function idleCores(): Promise<number> {
  const [idleBeforeMs, startedMs] = [idleMs(), performance.now()];
  await sleep(sampleMs);
  const idle = Math.round((idleMs() - idleBeforeMs) / (performance.now() - startedMs));
  return Math.max(1, Math.min(availableParallelism(), idle));
}
