/** Threads that read and judge parts of one history. */
import { availableParallelism } from 'node:os';
import { setFlagsFromString } from 'node:v8';
import { Worker, type Transferable } from 'node:worker_threads';
import { builtModule } from '../../platform/built-module.ts';
import { isLarge } from '../format/history-files.ts';
import type { Answers, Order } from './orders.ts';

/** Histories are many short-lived objects and some that stay: more room, fewer collections. */
const youngMib = 48;

/** Joining what they read is the work of one. */
const maxThreads = 4;

/** For these histories; undefined: none is large, or there is but one processor. */
export function crewFor(files: readonly string[]): Crew | undefined {
  const size = Math.min(maxThreads, availableParallelism());
  return size > 1 && files.some(isLarge) ? new Crew(size) : undefined;
}

const engineFlags = [
  // Objects of a lock that is being judged would be taken for ones that stay, put among the old ones, and
  // keep all that they refer to: a tenth of the time, and half as much memory again.
  '--no-allocation-site-pretenuring',
  // Each thread compiles for itself, while it works: smaller pieces are ready sooner.
  '--max-inlined-bytecode-size-cumulative=300',
];

export class Crew {
  readonly #threads: readonly Worker[];

  constructor(size: number) {
    for (const flag of engineFlags) setFlagsFromString(flag);
    const url = builtModule('history/threads/thread-main.js');
    this.#threads = Array.from(
      { length: size },
      () => new Worker(url, { resourceLimits: { maxYoungGenerationSizeMb: youngMib } }),
    );
  }

  get size(): number {
    return this.#threads.length;
  }

  /** One order for each thread; all answers, in the same order. @throws {Error} of a thread */
  async each<Kind extends Order['kind']>(
    orders: readonly Extract<Order, { kind: Kind }>[],
    transfer: readonly Transferable[] = [],
  ): Promise<readonly Answers[Kind][]> {
    return await Promise.all(
      orders.map(async (order, at) => {
        const thread = this.#threads[at];
        if (thread === undefined) throw new Error(`no thread ${at} for ${order.kind}`);
        return await request<Answers[Kind]>(thread, order, transfer);
      }),
    );
  }

  async end(): Promise<void> {
    await Promise.all(this.#threads.map((thread) => thread.terminate()));
  }
}

function request<Answer>(
  thread: Worker,
  order: Order,
  transfer: readonly Transferable[],
): Promise<Answer> {
  return new Promise((resolve, reject) => {
    const end = (): void => {
      thread.off('message', answered).off('error', failed);
    };
    const answered = (answer: Answer): void => {
      end();
      resolve(answer);
    };
    const failed = (error: Error): void => {
      end();
      reject(error);
    };
    thread.on('message', answered).on('error', failed);
    thread.postMessage(order, transfer);
  });
}
