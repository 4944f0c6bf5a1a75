/**
 * Sentinel fails over if a reply is a second late, and the main thread can be busy for longer.
 * The entrances of a Sentinel lab therefore run in a thread of their own.
 */
import { Worker } from 'node:worker_threads';
import { builtModule } from '../../../base/platform/built-module.ts';
import type { Entrance, ServerPlan } from '../../../chaos/lab/plan.ts';

export type EntranceRequest =
  | ({ readonly verb: 'open' } & Pick<ServerPlan, 'port' | 'logFile'> & Pick<Entrance, 'to'>)
  | { readonly verb: 'close' | 'clients'; readonly port: number };

export interface EntranceReply {
  readonly id: number;
  /** The `relayedClients` of the port. */
  readonly clients?: ReadonlyMap<string, string> | undefined;
  readonly error?: unknown;
}

const pending = new Map<number, (reply: EntranceReply) => void>();
let thread: Worker | undefined;
let lastId = 0;

export function hasEntranceThread(): boolean {
  return thread !== undefined;
}

/** The thread keeps this process alive only until it has replied. */
export function askEntranceThread(request: EntranceRequest): Promise<EntranceReply> {
  thread ??= new Worker(builtModule('systems/redis/lab/entrance-main.js')).on(
    'message',
    (reply: EntranceReply) => {
      pending.get(reply.id)?.(reply);
      pending.delete(reply.id);
      if (pending.size === 0) thread?.unref();
    },
  );
  const id = (lastId += 1);
  thread.ref();
  thread.postMessage({ id, ...request });
  return new Promise((resolve) => pending.set(id, resolve));
}
