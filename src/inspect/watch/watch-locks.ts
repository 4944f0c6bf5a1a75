/** Follows several targets and reports changes to the live screen, line output and recorder. */
import type { Backend } from '../../locks/backend.ts';
import { comparePolls, type Change } from './changes.ts';
import { follow, type FollowOptions } from './follow.ts';
import { nothingSeen, type Memory, type Observation } from './observation.ts';

/** One poll of a target, its changes and the resulting state. */
export interface Watched {
  readonly backend: Backend;
  readonly look: Observation;
  readonly changes: readonly Change[];
  readonly memory: Memory;
}

export interface WatchOneOptions extends FollowOptions {
  /** The initial state, e.g. from a recording. */
  readonly remembered?: Memory;
}

/**
 * Yields polls of all targets indefinitely. A target is not polled again until the caller has
 * consumed its last result. Options may differ by target.
 * @throws {FencepostError} if a target's first poll fails
 * @throws {Interrupted} when `signal` is aborted
 */
export async function* watchLocks(
  backends: readonly Backend[],
  options: (backend: Backend) => WatchOneOptions,
  signal: AbortSignal,
): AsyncGenerator<Watched> {
  const polls = backends.map((backend) => watchOne(backend, options(backend), signal));
  const next = new Map(polls.map((stream) => [stream, turnOf(stream)]));
  try {
    while (next.size > 0) {
      const { stream, result } = await Promise.race(next.values());
      if (result.done === true) next.delete(stream);
      else {
        yield result.value;
        next.set(stream, turnOf(stream));
      }
    }
  } finally {
    for (const turn of next.values()) turn.catch(() => undefined);
    // Not awaited: a pending poll ends on abort, or when its target is closed.
    for (const stream of polls) void stream.return(undefined);
  }
}

interface Turn {
  readonly stream: AsyncGenerator<Watched>;
  readonly result: IteratorResult<Watched>;
}

async function turnOf(stream: AsyncGenerator<Watched>): Promise<Turn> {
  return { stream, result: await stream.next() };
}

async function* watchOne(
  backend: Backend,
  options: WatchOneOptions,
  signal: AbortSignal,
): AsyncGenerator<Watched> {
  let memory = options.remembered ?? nothingSeen;
  for await (const poll of follow(backend, options, signal)) {
    const step = comparePolls(memory, poll);
    memory = step.memory;
    yield { backend, look: poll, changes: step.changes, memory };
  }
}
