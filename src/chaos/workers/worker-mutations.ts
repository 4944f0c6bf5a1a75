/**
 * Broken variants of the worker itself, whatever protocol it speaks: what an application can do wrong
 * with a sound lock. Scenarios name them in `controls`.
 * - `deadline-from-reply`: counts its lease from the reply instead of from before it asked
 * - `enters-without-confirmation`: takes an acquire without an answer for a grant
 * - `retries-with-new-token`: asks again after an acquire without an answer, as somebody else than before
 * - `deadline-by-wall-clock`: counts its lease by the wall clock, which may be set, not by the monotonic one
 * - `waits-without-end`: waits until it has the lock, however long it was told to
 * - `begins-too-late`: works although its caller has given up
 * - `polls-instead-of-queueing`: tries now and then instead of standing in the queue
 * - `retries-without-jitter`: a herd of clients that all try again after the same short time
 */
export const workerMutations = [
  'deadline-from-reply',
  'enters-without-confirmation',
  'retries-with-new-token',
  'deadline-by-wall-clock',
  'waits-without-end',
  'begins-too-late',
  'polls-instead-of-queueing',
  'retries-without-jitter',
] as const;
export type WorkerMutation = (typeof workerMutations)[number];

export function workerMutationOf(name: string | null): WorkerMutation | undefined {
  return workerMutations.find((known) => known === name);
}
