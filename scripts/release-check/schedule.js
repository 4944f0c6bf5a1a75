/** Decides when each job starts. Most soak files wait for leases and elections, so several share a processor. */
import { availableParallelism, cpus } from 'node:os';
import { performance } from 'node:perf_hooks';
import { setTimeout as sleep } from 'node:timers/promises';

/** @typedef {import('./stages.js').Job} Job */

const maxJobsPerCore = 3;
/** A further file starts only if this share of the processor time was idle, so that the others keep their leases. */
const minIdleShare = 0.25;
/** Long enough for a file that has just started to show its load. */
const windowMs = 6000;

/**
 * Runs the jobs in their order, and returns when the last has ended.
 * @param {Job[]} jobs @param {(job: Job) => Promise<void>} run @param {AbortSignal} signal
 */
export async function runJobs(jobs, run, signal) {
  /** @type {Set<Promise<void>>} */
  const running = new Set();
  for (const job of jobs) {
    await (job.isAlone ? Promise.all(running) : untilRoom(running));
    if (signal.aborted) break;
    const ended = run(job).finally(() => running.delete(ended));
    running.add(ended);
    if (job.isAlone) await ended;
  }
  await Promise.all(running);
}

/** @param {Set<Promise<void>>} running */
async function untilRoom(running) {
  const cores = availableParallelism();
  while (running.size >= cores) {
    const idleShare = await Promise.race([measureIdleShare(), ...running]);
    if (idleShare >= minIdleShare && running.size < maxJobsPerCore * cores) return;
  }
}

/** @returns {Promise<number>} between 0 and 1 */
async function measureIdleShare() {
  const idleMs = () => cpus().reduce((sum, { times }, _, all) => sum + times.idle / all.length, 0);
  const [fromIdleMs, fromMs] = [idleMs(), performance.now()];
  await sleep(windowMs, undefined, { ref: false });
  return (idleMs() - fromIdleMs) / (performance.now() - fromMs);
}
