/** Checks a cycle against the first run with two instances. Unless the file names it, a refuted one is tested as a term. */
import { Inconclusive } from '../../chaos/services/inconclusive.ts';
import type { TaskCycle } from '../instance/cycle.ts';
import type { Testbed } from '../testbed/testbed.ts';
import type { Sequence } from './plain-runs.ts';
import type { WarmUp } from './warm-up.ts';

/** Why a service that has a cycle is tested as a term. */
export interface TermReason {
  /** Why the two instances cannot have a tick or a task each. */
  readonly note: string;
  /** Without one, it cannot test the lock. */
  readonly needsTask: boolean;
}

export class CycleRefuted extends Error implements TermReason {
  readonly note: string;
  readonly needsTask: boolean;

  constructor(note: string, needsTask = false) {
    super('the service does not work in ticks or tasks');
    this.note = note;
    this.needsTask = needsTask;
  }
}

export function sameCycles(a: WarmUp, b: WarmUp = a): boolean {
  return a.profile.cycle?.kind === b.profile.cycle?.kind;
}

/** @throws {CycleRefuted} @throws {Inconclusive} */
export async function requireCycle(
  { file, store, signal, onNote }: Testbed,
  { profile: { cycle } }: WarmUp,
  run: () => Promise<Sequence>,
): Promise<Sequence> {
  if (cycle === undefined) return run();
  const isTimeout = (error: unknown): error is Inconclusive =>
    error instanceof Inconclusive && error.problem.code === 'timeout' && !signal.aborted;
  const running = run().catch((error: unknown) => {
    // A busy machine can cause one timeout.
    if (isTimeout(error)) return run();
    throw error;
  });
  if (cycle.kind === 'task') return requireTwoTasks(file, cycle, running);
  const sequence = await running.catch((error: unknown) => {
    if (!isTimeout(error)) throw error;
    const reason = `two runs with both instances timed out: ${error.problem.message}`;
    if (file.app.unit === undefined)
      onNote?.(`the service is tested as a term, not in ticks, because ${reason}`);
    throw new CycleRefuted(reason);
  });
  // A row that only the first instance can lock is a job, and not the lock of a timer.
  if (store.tables !== undefined && !sequence.sharesLock)
    throw new CycleRefuted('only the first instance found a row to lock');
  return sequence;
}

/** A claim can be tested with one task. The last step of a file without `app.enqueue` may have enqueued two. */
async function requireTwoTasks(
  { app }: Testbed['file'],
  { isClaimed }: TaskCycle,
  running: Promise<Sequence>,
): Promise<Sequence> {
  const mayBeTerm = isClaimed || app.enqueue === undefined;
  const sequence = await running.catch((error: unknown) => {
    const { code = '', message = '' } = error instanceof Inconclusive ? error.problem : {};
    if (!mayBeTerm || !['timeout', 'setup-failed', 'not-drained'].includes(code)) throw error;
    throw new CycleRefuted(message, !isClaimed);
  });
  const [violation] = sequence.violations;
  if (violation !== undefined && mayBeTerm)
    throw new CycleRefuted(
      `a second task violates ${violation.invariant} without any fault`,
      !isClaimed,
    );
  if (!sequence.hasSecond || sequence.second.some(({ ordinal }) => ordinal > 0)) return sequence;
  const reason = 'it did no work after the second task was enqueued';
  throw mayBeTerm ? new CycleRefuted(reason, !isClaimed) : noWorkForB(reason);
}

export function noWorkForB(reason: string): Inconclusive {
  return new Inconclusive(
    'no-work',
    `B has no task of its own, because ${reason}`,
    "Let app.enqueue add one task each time that it runs; ${task} is 1 for A, and 2 for B. To test one task with the queue's own redelivery instead, set app.takeover.",
  );
}
