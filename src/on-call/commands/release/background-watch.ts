/** Watches the lease for a renewal while the operator reads the plan and answers. */
import { finishWatch, type ReleaseMemory, type ReleasePlan } from '../../release/plan.ts';
import type { Backend } from '../../../locks/backend.ts';
import type { Io } from '../../../cli/io.ts';
import { leaseWatch } from '../common/lease-watch.ts';
import { withProgress } from '../../../cli/output.ts';

export interface BackgroundWatch {
  /** Aborted when no answer can lead to a release any more. */
  readonly objection: AbortSignal;
  /**
   * Shows the time left until the watch ends, and returns the plan with what it has seen.
   * @throws {LockChanged} the grant has ended
   */
  finish(): Promise<ReleasePlan>;
  stop(): Promise<void>;
}

export function isRefusedByWatch({ refusedBy }: ReleasePlan): boolean {
  return refusedBy.some(({ name }) => name === 'no-renewal');
}

export function startWatch(
  backend: Backend,
  plan: ReleasePlan,
  memory: ReleaseMemory,
  io: Io,
): BackgroundWatch {
  const [stopped, objected] = [new AbortController(), new AbortController()];
  let show: ReturnType<typeof leaseWatch> | undefined;
  const signal = AbortSignal.any([io.signal, stopped.signal]);
  const watched = finishWatch(backend, plan, memory, signal, (...times) => show?.(...times));
  // `finish` reports the error.
  const ended = watched
    .then(isRefusedByWatch, () => true)
    .then((objects) => {
      if (objects) objected.abort();
    });
  return {
    objection: objected.signal,
    finish: () =>
      withProgress('watching the lease', io, (say, tell) => {
        show = leaseWatch(plan.watchLeftMs, say, tell);
        return watched;
      }),
    stop() {
      stopped.abort();
      return ended;
    },
  };
}
