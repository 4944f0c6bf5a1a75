/** Tells the requests of a task from those of its queue. */
import type { TaskCycle } from '../instance/cycle.ts';
import { connectionOf, namesOf, type SentRequest, type UnitBounds } from '../traffic/trace.ts';
import { ignoreMatcher } from '../verdict/tables.ts';

type Role = ReturnType<UnitBounds['roleOf']>;

/** Whether a request asks the queue for a task, or waits until it has one. */
export function asksForTask(
  { polls, awaitedKeys }: Pick<TaskCycle, 'polls' | 'awaitedKeys'>,
  { request, signature }: SentRequest,
): boolean {
  // A worker with several queues may name them in another order each time.
  const waits = request.blocking === true && namesOf(request).some((one) => awaitedKeys.has(one));
  return waits || polls.has(signature);
}

/** Whether a request writes only the queue or, if it writes nothing, reads only the queue. */
export function queueMatcher(leftOut: readonly string[]): (sent: SentRequest) => boolean {
  const isOfQueue = ignoreMatcher(leftOut);
  return ({ channel, request }) => {
    const written = request.access?.writes.map(({ name }) => name) ?? [];
    const names = written.length > 0 ? written : namesOf(request);
    return names.length > 0 && names.every((name) => isOfQueue(channel, name));
  };
}

/** @param hasLeftSection the queue's timers never end, so they must not prolong a task after that */
export function taskBounds(cycle: TaskCycle, hasLeftSection: () => boolean): UnitBounds {
  const { work, background, startupCounts } = cycle;
  const usesOnlyQueue = queueMatcher(cycle.leftOut);
  const roleOfStatement = (sent: SentRequest): Role => {
    if (asksForTask(cycle, sent)) return 'background';
    if (work.has(sent.signature)) return 'work';
    if (background.has(sent.signature)) return 'background';
    if (!usesOnlyQueue(sent)) return 'work';
    return hasLeftSection() ? 'background' : 'bookkeeping';
  };
  /** The connections whose transaction has a statement of the work. */
  const working = new Set<string>();
  return {
    startupCounts,
    opens: (sent) => asksForTask(cycle, sent),
    roleOf(sent) {
      const { control } = sent.request.sql ?? {};
      const connection = connectionOf(sent);
      // The queue's transactions begin and end with the same statements as those of the work.
      if (control === 'begin') working.delete(connection);
      if (control !== undefined && background.has(sent.signature))
        return working.has(connection) ? 'work' : 'background';
      const role = roleOfStatement(sent);
      if (role === 'work' && sent.request.setup !== true) working.add(connection);
      return role;
    },
  };
}
