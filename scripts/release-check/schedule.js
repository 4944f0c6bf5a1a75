/** Decides when each job starts. Most soak files wait for leases and elections, so several share a processor. */
import { availableParallelism, cpus } from 'node:os';
import { performance } from 'node:perf_hooks';
import { setTimeout as sleep } from 'node:timers/promises';

/** @typedef {import('./stages.js').Job} Job */
/** @typedef {{ atMs: number, idleMs: number }} Reading the idle time is the mean of the processors */

const maxJobsPerCore = 3;
/** A further file starts only if this share of the processor time was idle, so that the others keep their leases. */
const minIdleShare = 0.25;
/** A file may wait for some seconds between two busy phases. That is no room for another one, which runs for minutes. */
const windowMs = 30_000;
/** Long enough for a file that has just started to show its load. */
const settleMs = 10_000;
const pollMs = 1000;

/**
 * Runs the jobs in their order, and returns when the last has ended.
 * @param {Job[]} jobs @param {(job: Job) => Promise<void>} run @param {AbortSignal} signal
 */
export async function runJobs(jobs, run, signal) {
  /** @type {Set<Promise<void>>} */
  const running = new Set();
  const readings = [read()];
  for (const job of jobs) {
    await (job.isAlone ? Promise.all(running) : untilRoom(running, readings));
    if (signal.aborted) break;
    const ended = run(job).finally(() => running.delete(ended));
    running.add(ended);
    if (job.isAlone) await ended;
  }
  await Promise.all(running);
}

/** @param {Set<Promise<void>>} running @param {Reading[]} readings oldest first. It adds to them. */
async function untilRoom(running, readings) {
  const cores = availableParallelism();
  const lastStart = read();
  while (running.size >= cores) {
    await Promise.race([sleep(pollMs, undefined, { ref: false }), ...running]);
    const now = read();
    readings.push(now);
    const hasSettled = now.atMs - lastStart.atMs >= settleMs;
    if (!hasSettled || running.size >= maxJobsPerCore * cores) continue;
    const isIdleInLast = (/** @type {number} */ ms) => {
      const from = readings.findLast(({ atMs }) => now.atMs - atMs >= ms) ?? readings[0];
      return (now.idleMs - from.idleMs) / (now.atMs - from.atMs) >= minIdleShare;
    };
    if (isIdleInLast(windowMs) && isIdleInLast(settleMs)) return;
  }
}

/** @returns {Reading} */
function read() {
  const idleMs = cpus().reduce((sum, { times }, _, all) => sum + times.idle / all.length, 0);
  return { atMs: performance.now(), idleMs };
}
