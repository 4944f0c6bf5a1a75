/**
 * A term: the time for which a service keeps its lock. That is a leader, or a worker whose lock is
 * its queue's claim on a job. It takes the lock on its own, and its loop is stopped afterwards.
 */
import type { InstanceName } from '../../chaos/model/app-report.ts';
import type { Instance } from '../instance/instance.ts';
import { hasCovered, type Routine } from '../instance/routine.ts';
import type { InstanceValve } from '../instance/valve.ts';
import { idleMs } from '../testbed/timing.ts';
import { signatureFor, type Exchange, type Trace } from '../traffic/trace.ts';
import { noTraits, type UnitKind, type UnitOfWork } from './unit.ts';
import type { WorkWatch } from './work-watch.ts';

/** How often a service that keeps its lock repeats its work after it starts, and after it resumes. */
const minRepetitions = 2;

export const termKind: UnitKind = {
  traits: () => ({ ...noTraits, kind: 'term', isUnprompted: true, triesAgain: true }),
  open: (watch) => new Term(watch),
};

class Term implements UnitOfWork {
  readonly delayMs: number;
  readonly #watch: WorkWatch;

  constructor(watch: WorkWatch) {
    const routine = watch.known.profile?.routine;
    this.#watch = watch;
    this.delayMs = routine === undefined ? 0 : routineWaitMs(routine);
  }

  attach({ name, valve }: Instance): void {
    const { trace } = valve;
    valve.deferrals.rule = (channel, request) => {
      if (!mayLeadAfterFault(valve)) return false;
      const signature = signatureFor(channel, request);
      const repetition = trace.repetitions([signature]) + 1;
      return this.#isBoundary(name, signature) && this.#hasLooped(name, repetition, trace);
    };
    valve.on('arrived', (exchange) => {
      if (this.#exceedsBound(exchange, trace)) valve.park(exchange);
    });
  }

  hasEnded(instance: Instance): boolean {
    const watch = this.#watch;
    const tailMs = watch.tailMs(instance);
    if (instance.valve.parked && !watch.didNoWork(instance)) return watch.isQuiet(instance, tailMs);
    if (this.#awaitsRoutine(instance) || watch.isInSection(instance.name)) return false;
    const isDone = watch.hasSentReleases(instance) || watch.foundNoWork(instance);
    return watch.isQuiet(instance, isDone ? tailMs : watch.idleMs(instance));
  }

  idleMs(instance: Instance): number {
    return this.#watch.idleMs(instance);
  }

  /** Stops the service between two iterations, where its data is consistent. */
  #exceedsBound({ instance: name, signature, repetition }: Exchange, trace: Trace): boolean {
    const watch = this.#watch;
    if (this.#isBoundary(name, signature)) return this.#hasLooped(name, repetition, trace);
    const released = watch
      .released(name)
      .filter(({ acquiredBy }) => acquiredBy?.signature === signature);
    const { rounds } = watch.testbed.file.app;
    return released.length >= rounds && !watch.holds(name) && !watch.needsMoreRounds(name);
  }

  #isBoundary(name: InstanceName, signature: string): boolean {
    return this.#watch.profileOf(name)?.routine?.boundaries.includes(signature) === true;
  }

  /** @param repetition that of the request which would begin the next iteration */
  #hasLooped(name: InstanceName, repetition: number, trace: Trace): boolean {
    return repetition > minRepetitions && this.#hasCovered(name, trace);
  }

  /** A leader may be silent until its next renewal. One that has been deposed never sends it. */
  #awaitsRoutine(instance: Instance): boolean {
    const { name, valve } = instance;
    const { routine, takesLock } = this.#watch.profileOf(name) ?? {};
    if (routine === undefined || this.#hasCovered(name, valve.trace)) return false;
    if (takesLock === true && this.#watch.tracker.grantsOf(name).length === 0) return false;
    return !this.#watch.isQuiet(instance, routineWaitMs(routine));
  }

  /** Every leader does all its work, whereas workers without a known lock share theirs. */
  #hasCovered(name: InstanceName, trace: Trace): boolean {
    const { routine, takesLock } = this.#watch.profileOf(name) ?? {};
    return routine === undefined || hasCovered(routine, trace, takesLock ? [] : this.#watch.traces);
  }
}

/**
 * A fault at a slow timer can come after the last iteration of a fast loop. That loop must then only wait,
 * because the leader may keep its lock, and has to show that it still works.
 */
function mayLeadAfterFault({ breakpoint, hold, isHolding }: InstanceValve): boolean {
  const stop = isHolding ? hold : breakpoint;
  return stop !== undefined && stop.suspends === undefined && stop.point.anywhere !== true;
}

function routineWaitMs({ periodMs }: Routine): number {
  return idleMs + 1.25 * periodMs;
}
