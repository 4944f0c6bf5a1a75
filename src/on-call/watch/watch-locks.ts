/** Follows several targets and reports changes to the live screen, line output and recorder. */
import type { Backend } from '../../locks/backend.ts';
import { neverAborted, Wakeable } from '../../base/domain/waiting.ts';
import { applyPoll, type Change } from './changes.ts';
import { follow, type FollowOptions } from './follow.ts';
import { copyMemory, nothingSeen, type Memory, type Observation } from './observation.ts';
import type { ClusterIdentity } from '../../locks/lineage.ts';
import { LineageCheck } from './lineage-check.ts';

/** One poll of a target, its changes and the resulting state. */
export interface Watched {
  readonly backend: Backend;
  readonly look: Observation;
  readonly changes: readonly Change[];
  /** Requires `identifiesCluster`. Undefined while it is not known which cluster answers. */
  readonly cluster?: ClusterIdentity | undefined;
  /** Updated in place by the next poll. */
  readonly memory: Memory;
}

export interface WatchOneOptions extends FollowOptions {
  /** The initial state, e.g. from a recording. */
  readonly remembered?: Memory;
  readonly identifiesCluster?: boolean;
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
  // Promise.race would retain every result for as long as another target is silent.
  const settled: Promise<Turn>[] = [];
  const wake = new Wakeable(neverAborted());
  const advance = (stream: AsyncGenerator<Watched>): void => {
    const turn = turnOf(stream);
    const onSettled = (): void => {
      settled.push(turn);
      wake.up();
    };
    turn.then(onSettled, onSettled);
  };
  for (const stream of polls) advance(stream);
  try {
    for (let running = polls.length; running > 0;) {
      const turn = await settled.shift();
      if (turn === undefined) await wake.sleep(Infinity);
      else if (turn.result.done === true) running -= 1;
      else {
        yield turn.result.value;
        advance(turn.stream);
      }
    }
  } finally {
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
  const memory = copyMemory(options.remembered ?? nothingSeen);
  const check = options.identifiesCluster === true ? new LineageCheck(backend) : undefined;
  for await (const poll of follow(backend, options, signal)) {
    const cluster = await check?.after(poll, signal);
    yield { backend, look: poll, cluster, changes: applyPoll(memory, poll), memory };
  }
}
