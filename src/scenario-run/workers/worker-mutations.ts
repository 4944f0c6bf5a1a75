/**
 * Worker mutations simulate application bugs with a correct lock protocol. Scenarios name them in
 * `controls`.
 * - `deadline-from-reply`: measures the lease from the reply instead of the request
 * - `enters-without-confirmation`: treats an unanswered acquire as a grant
 * - `retries-with-new-token`: retries an unanswered acquire with a different owner token
 * - `deadline-by-wall-clock`: measures the lease by the wall clock instead of the monotonic clock
 * - `waits-without-end`: ignores the wait limit
 * - `begins-too-late`: works after the caller's deadline
 * - `polls-instead-of-queueing`: polls the lock instead of joining its queue
 * - `retries-without-jitter`: all clients retry at the same short interval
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
