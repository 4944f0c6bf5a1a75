/** Checks a cycle against the first run with two instances. A refuted one is tested as a term. */
import { Inconclusive } from '../../services/inconclusive.ts';
import type { Testbed } from '../testbed/testbed.ts';
import type { Sequence } from './plain-runs.ts';
import type { WarmUp } from './warm-up.ts';

export class CycleRefuted extends Error {
  /** Why the second worker cannot be given a copy of the task. */
  readonly note: string | undefined;

  constructor(note?: string) {
    super('the service does not work in ticks or tasks');
    this.note = note;
  }
}

export function sameCycles(a: WarmUp, b: WarmUp = a): boolean {
  return a.profile.cycle?.kind === b.profile.cycle?.kind;
}

/** @throws {CycleRefuted} @throws {Inconclusive} */
export async function requireCycle(
  { store, signal, onNote }: Testbed,
  { profile: { cycle } }: WarmUp,
  run: () => Promise<Sequence>,
): Promise<Sequence> {
  if (cycle === undefined) return run();
  const isTimeout = (error: unknown): error is Inconclusive =>
    error instanceof Inconclusive && error.problem.code === 'timeout' && !signal.aborted;
  const sequence = await run()
    .catch((error: unknown) => {
      // A busy machine can cause one timeout.
      if (isTimeout(error)) return run();
      throw error;
    })
    .catch((error: unknown) => {
      if (!isTimeout(error)) throw error;
      onNote?.(
        `the service is tested as a term, not in ${cycle.kind}s, because two runs with both instances timed out: ${error.problem.message}`,
      );
      throw new CycleRefuted();
    });
  const [violation] = sequence.violations;
  if (cycle.kind === 'task' && cycle.needsCopy && violation !== undefined)
    throw new CycleRefuted(`a copy of the task violates ${violation.invariant} without any fault`);
  // A row that only the first instance can lock is a job, and not the lock of a timer.
  if (cycle.kind === 'tick' && store.tables !== undefined && !sequence.sharesLock)
    throw new CycleRefuted();
  return sequence;
}
