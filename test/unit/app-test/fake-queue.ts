import { ServerSets } from '../../../src/app-test/sweep/server-sets.ts';
import { TrialQueue, type QueueLimits } from '../../../src/app-test/sweep/trial-queue.ts';

/** Its sets of servers are their numbers. */
export function queueWith(limits: Partial<QueueLimits> = {}, faults = ['overlap', 'pause']) {
  const sets = new ServerSets(0, (index) => Promise.resolve(index));
  const queue = new TrialQueue({ sets, faults, times: { note: () => undefined } });
  queue.limits = { ...queue.limits, ...limits };
  return queue;
}
