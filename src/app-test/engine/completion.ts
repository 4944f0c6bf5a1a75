/** Decides whether an instance has finished its work. */
import { lockChannel, type InstanceName } from '../../domain/run/app-report.ts';
import type { TestContext } from '../context.ts';
import type { LockTracker } from '../lock/tracker.ts';
import type { Instance } from '../instance/instance.ts';
import { profileFor, type Profile } from '../instance/profile.ts';
import type { Exchange } from '../instance/trace.ts';

/** Iterations that a service which keeps its lock runs after it starts, and after it resumes. */
export const loopIterations = 2;
/** Silence after a release: in the first execution, and at least in later ones. */
const firstDrainMs = 1000;
const minDrainMs = 100;
/** Silence that ends the work when no request marks its end. */
const minIdleMs = 2000;
/** The same in the first execution, for a triggered service that has written without a lock. */
const firstIdleMs = 4000;

export class Completion {
  readonly #context: TestContext;
  readonly #tracker: LockTracker;
  readonly #profile: Profile | undefined;

  /** @param profile undefined in the first execution */
  constructor(context: TestContext, tracker: LockTracker, profile: Profile | undefined) {
    this.#context = context;
    this.#tracker = tracker;
    this.#profile = profile;
  }

  /** Stops a looping service between two iterations, where its data is consistent. */
  exceedsBound({ instance, signature, repetition }: Exchange): boolean {
    const { mode, trigger, rounds } = this.#context.file.app;
    if (mode === 'job' || trigger !== undefined) return false;
    if (signature === this.#profileOf(instance)?.loopStart) return repetition > loopIterations;
    const released = this.#released(instance).filter(
      ({ acquiredBy }) => acquiredBy?.signature === signature,
    );
    return released.length >= rounds && !this.#holds(instance);
  }

  isFinished(instance: Instance): boolean {
    const { program, gate } = instance;
    const busy = [...gate.trace.inFlight].some(
      ({ request }) => request.effect === 'write' && request.blocking !== true,
    );
    if (busy) return false;
    if (program.closed)
      return gate.trace.inFlight.size === 0 || this.#isQuiet(instance, minDrainMs);
    const { mode, trigger } = this.#context.file.app;
    // The first process of a job may be a launcher, whose children are then treated as a service.
    if (mode === 'job' && program.ended === undefined) return false;
    if (trigger !== undefined && instance.triggered === undefined) return false;
    return this.#isServiceFinished(instance);
  }

  /** Whether a second trigger to a process has been handled, while the first is held. */
  isSecondFinished(instance: Instance): boolean {
    const { triggers, gate } = instance;
    const answeredMs = triggers.get('B')?.atMs;
    if (answeredMs === undefined || gate.trace.inFlight.size > 0) return false;
    const waits = this.#profileOf('B')?.triggerWaits === true;
    return this.#isQuiet(instance, waits ? minDrainMs : this.#idleMs(instance), answeredMs);
  }

  /** @returns for how long it has made no progress, if that shows that it is waiting */
  silenceMs(instance: Instance): number | undefined {
    const idleMs = this.#idleMs(instance);
    return this.#isQuiet(instance, idleMs) ? idleMs : undefined;
  }

  /** Whether the request may be needed to keep a lease. A release is not. */
  mayRenew({ instance, channel, signature, request, occurrence }: Exchange): boolean {
    if (channel !== lockChannel || occurrence === 0) return false;
    if (this.#profileOf(instance)?.renewals.includes(signature) === true) return true;
    if (this.#profileOf(instance)?.requests.has(signature) === true) return false;
    const held = this.#tracker.heldBy(instance).map(({ record }) => record);
    const { tables } = this.#context.environment.store;
    return (
      tables?.useOf(request.text).writesLease ??
      (request.records ?? []).some((record) => held.includes(record))
    );
  }

  #profileOf(name: InstanceName): Profile | undefined {
    return this.#profile && profileFor(this.#profile, name);
  }

  #isServiceFinished(instance: Instance): boolean {
    const profile = this.#profileOf(instance.name);
    const drainMs = profile === undefined ? firstDrainMs : minDrainMs + 2 * profile.tailMs;
    if (instance.gate.parked) return this.#isQuiet(instance, drainMs);
    if (this.#holds(instance.name) && profile?.releases.length !== 0) {
      // A trigger that waits for the work has returned, so the lock was left behind.
      return profile?.triggerWaits === true && this.#isQuiet(instance, minIdleMs);
    }
    return this.#isQuiet(instance, this.#hasEndedWork(instance) ? drainMs : this.#idleMs(instance));
  }

  #hasEndedWork({ name, gate, triggered, triggers }: Instance): boolean {
    const { rounds } = this.#context.file.app;
    const profile = this.#profileOf(name);
    if (profile === undefined)
      return this.#released(name).length >= rounds || triggered?.ok === false;
    return (
      profile.triggerWaits || gate.trace.repetitions(profile.releases) >= rounds * triggers.size
    );
  }

  #idleMs({ name, gate, triggered }: Instance): number {
    const started = gate.trace.exchanges.length > 0 || triggered !== undefined;
    const profile = this.#profileOf(name);
    if (!started) return Infinity;
    if (profile === undefined) {
      const wrote = gate.trace.exchanges.some(
        ({ ordinal, request }) => ordinal > 0 && request.effect === 'write',
      );
      const mayLackLock = name === 'B' || this.#context.environment.lock === undefined;
      return triggered !== undefined && wrote && mayLackLock ? firstIdleMs : Infinity;
    }
    const { startupMs, sectionMs, acquires } = profile;
    const hasStartedUp =
      this.#tracker.grantsOf(name).length > 0 ||
      gate.trace.exchanges.some(({ signature }) => acquires.includes(signature));
    return minIdleMs + 2 * (sectionMs + (hasStartedUp ? 0 : startupMs));
  }

  /** Repeated writes extend the wait, but only up to a limit: they may be a heartbeat. */
  #isQuiet(
    { gate: { trace }, triggered }: Instance,
    forMs: number,
    sinceMs = triggered?.atMs ?? 0,
  ): boolean {
    const nowMs = performance.now();
    const silentMs = nowMs - Math.max(trace.progressMs, sinceMs);
    return silentMs >= forMs && (nowMs - trace.writeMs >= forMs || silentMs >= forMs + minIdleMs);
  }

  #released(name: InstanceName): LockTracker['grants'] {
    return this.#tracker.grants.filter(
      ({ owner, releasedBy }) => owner === name && releasedBy !== undefined,
    );
  }

  /** In the first execution, a record that outlives a released lock is taken for cached data. */
  #holds(name: InstanceName): boolean {
    const held = this.#tracker.heldBy(name);
    const [firstReleased] = this.#released(name);
    if (this.#profile !== undefined || firstReleased === undefined) return held.length > 0;
    return held.some(
      ({ fromMs, acquiredBy }) =>
        fromMs <= firstReleased.fromMs ||
        acquiredBy?.signature === firstReleased.acquiredBy?.signature,
    );
  }
}
