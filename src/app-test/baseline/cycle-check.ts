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
  { store, signal }: Testbed,
  { profile: { cycle } }: WarmUp,
  running: Promise<Sequence>,
): Promise<Sequence> {
  if (cycle === undefined) return running;
  const sequence = await running.catch((error: unknown) => {
    const isTimeout = error instanceof Inconclusive && error.problem.code === 'timeout';
    throw isTimeout && !signal.aborted ? new CycleRefuted() : error;
  });
  const [violation] = sequence.violations;
  if (cycle.kind === 'task' && cycle.needsCopy && violation !== undefined)
    throw new CycleRefuted(`a copy of the task violates ${violation.invariant} without any fault`);
  // A row that only the first instance can lock is a job, and not the lock of a timer.
  if (cycle.kind === 'tick' && store.tables !== undefined && !sequence.sharesLock)
    throw new CycleRefuted();
  return sequence;
}
