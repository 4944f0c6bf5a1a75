/** Brings a process to a state in which a reset of the servers neither disturbs it nor waits for it. */
import { shortRequest } from '../../chaos/model/short-request.ts';
import type { Executor } from '../engine/executor.ts';
import { idleMs, reactionMs } from '../testbed/timing.ts';
import type { Instance } from '../instance/instance.ts';
import { connectionOf, type Exchange, type Trace } from '../traffic/trace.ts';
import type { RestoreData } from '../../chaos/services/server-data.ts';

/** Whether it is running, and no fault has left it in the middle of something. */
export function isIntact(
  { name, program, valve, isStopping }: Instance,
  { tracker }: Executor,
): boolean {
  return (
    program.ended === undefined &&
    !isStopping &&
    !valve.isHolding &&
    valve.parked === undefined &&
    !valve.hasSuspendedRequests &&
    tracker.heldBy(name).length === 0
  );
}

/** Its requests that are unanswered, or have left a transaction open. */
export function unfinishedRequests(trace: Trace): readonly Exchange[] {
  const lastByConnection = new Map(trace.exchanges.map((one) => [connectionOf(one), one]));
  const open = [...lastByConnection.values()].filter(({ reply }) => reply?.uncommitted === true);
  return [...trace.inFlight, ...open];
}

/** Whether it waits for nothing but tasks. */
export function onlyBlocks(instance: Instance): boolean {
  return openRequests(instance).every(({ request }) => request.blocking === true);
}

/** The BEGIN of a tick or a poll whose first statement waits for the next run belongs to that run. */
function openRequests({ valve, process }: Instance): readonly Exchange[] {
  const isOfNextRun = ({ request, reply }: Exchange): boolean =>
    request.sql?.control === 'begin' && reply !== undefined && process.valves.hasWaitingRequests;
  return unfinishedRequests(valve.trace).filter(
    (one) => !isOfNextRun(one) && valve.trap?.hasClosed(one.request) !== true,
  );
}

/**
 * Lets the background traffic of an instance finish its current requests, and holds the later ones.
 * @returns why it is not at rest, completing "a process that had run before"
 */
export async function bringToRest(
  instance: Instance,
  executor: Executor,
): Promise<string | undefined> {
  const { valve, process } = instance;
  await executor.completion.unit.rest?.(instance);
  if (valve.trace.background.size > 0 || executor.completion.traits.isUnprompted)
    await executor.waitFor(() => onlyBlocks(instance), reactionMs);
  process.valves.detach();
  await executor.waitFor(() => !valve.awaitsTimeout, idleMs);
  const [open] = openRequests(instance);
  if (open === undefined) return undefined;
  const state = open.reply === undefined ? 'still waited for' : 'kept a transaction open after';
  return `${state} ${open.channel} ${shortRequest(open.request.text)}`;
}

/** Restores the data under a running process. @returns whether that was possible */
export async function rewind(
  instance: Instance,
  executor: Executor,
  restore: RestoreData | undefined,
): Promise<boolean> {
  const isRestored =
    restore !== undefined &&
    (await bringToRest(instance, executor)) === undefined &&
    (await restore());
  instance.process.valves.attach();
  return isRestored;
}
