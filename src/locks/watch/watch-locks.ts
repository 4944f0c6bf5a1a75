/** Follows several targets at once and tells what changes: what the screen, the lines and the recorder share. */
import type { Backend } from '../backend.ts';
import { comparePolls, type Change } from './changes.ts';
import { follow, type FollowOptions } from './follow.ts';
import { nothingSeen, type Memory, type Observation } from './observation.ts';

/** One look at one target, what it shows to have changed, and all that is known afterwards. */
export interface Watched {
  readonly backend: Backend;
  readonly look: Observation;
  readonly changes: readonly Change[];
  readonly memory: Memory;
}

export interface WatchOneOptions extends FollowOptions {
  /** What is known of the target before the first look, as from a recording. */
  readonly remembered?: Memory;
}

/**
 * The looks at all targets as they come, without end; the next look at a target waits until the
 * last one was taken. Options may differ by target.
 * @throws {FencepostError} when the first look at a target fails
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
    // Not awaited: a look under way ends with the signal, or when its target is closed.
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
