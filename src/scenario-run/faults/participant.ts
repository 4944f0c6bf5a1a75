/** The program that a fault acts on: a process group behind proxies. */
import { notApplied } from '../../base/domain/errors.ts';
import type { WorkerProxies } from '../workers/worker-proxies.ts';
import type { WorkerHandle } from '../workers/worker.ts';

export interface Participant extends Pick<WorkerHandle, 'id' | 'group' | 'signal' | 'exit'> {
  readonly proxies: WorkerProxies;
  /** The worker protocol. An unmodified program has none. */
  readonly channel?: WorkerHandle | undefined;
}

export function participantOf(channel: WorkerHandle, proxies: WorkerProxies): Participant {
  const { id, group, exit } = channel;
  return { id, group, exit, signal: (name) => channel.signal(name), proxies, channel };
}

/** For faults that need the program's cooperation. @throws {FaultNotApplied} */
export function channelOf({ id, channel }: Participant): WorkerHandle {
  if (channel !== undefined) return channel;
  const message = `this fault requires the worker protocol, which ${id} does not implement`;
  throw notApplied(message);
}
