/** Decides whether an instance has finished its work, or is waiting for the other instance. */
import type { InstanceName } from '../../domain/run/app-report.ts';
import { formatDuration } from '../../domain/duration.ts';
import type { TestContext } from '../context.ts';
import type { LockTracker } from '../lock/tracker.ts';
import type { Instance } from './instance.ts';
import type { Profile } from './profile.ts';
import type { Exchange } from './trace.ts';

/** Iterations that a service which keeps its lock runs after it starts, and after it resumes. */
export const loopIterations = 2;
/** Silence after a release: in the first execution, and at least in later ones. */
const firstDrainMs = 1000;
const minDrainMs = 100;
/** Silence that ends the work when no request marks its end. */
const minIdleMs = 2000;
export const databaseLock = "the other instance's database lock";
const failedAcquiresOfWaiter = 3;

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

  /** @returns what `instance` is waiting for, if it cannot continue before `other` does */
  async blockedOn(instance: Instance, other: Instance): Promise<string | undefined> {
    const { trace } = instance.gate;
    if (!this.#holds(instance.name) && this.#holds(other.name)) {
      const queued = this.#tracker.entriesOf(instance.name).length > 0;
      if (
        queued ||
        trace.repetitions(this.#profileOf(instance.name)?.acquires ?? []) >= failedAcquiresOfWaiter
      )
        return 'the lock';
    }
    if (await this.#waitsInDatabase(instance, other)) return databaseLock;
    const idleMs = this.#idleMs(instance);
    if (!this.#isQuiet(instance, idleMs) || this.isFinished(instance)) return undefined;
    return `an unknown cause (no progress for ${formatDuration(idleMs)})`;
  }

  #profileOf(name: InstanceName): Profile | undefined {
    return (name === 'B' ? this.#profile?.b : undefined) ?? this.#profile;
  }

  #isServiceFinished(instance: Instance): boolean {
    const profile = this.#profileOf(instance.name);
    const drainMs = profile === undefined ? firstDrainMs : minDrainMs + 2 * profile.tailMs;
    if (instance.gate.parked) return this.#isQuiet(instance, drainMs);
    if (this.#holds(instance.name) && profile?.releases.length !== 0) return false;
    return this.#isQuiet(instance, this.#hasEndedWork(instance) ? drainMs : this.#idleMs(instance));
  }

  #hasEndedWork({ name, gate, triggered }: Instance): boolean {
    const { rounds } = this.#context.file.app;
    const profile = this.#profileOf(name);
    if (profile === undefined)
      return this.#released(name).length >= rounds || triggered?.ok === false;
    return profile.triggerWaits || gate.trace.repetitions(profile.releases) >= rounds;
  }

  #idleMs({ name, gate, triggered }: Instance): number {
    const started = gate.trace.exchanges.length > 0 || triggered !== undefined;
    const profile = this.#profileOf(name);
    if (profile === undefined || !started) return Infinity;
    const { startupMs, sectionMs } = profile;
    const acquired = this.#tracker.grantsOf(name).length > 0;
    return minIdleMs + 2 * (sectionMs + (acquired ? 0 : startupMs));
  }

  /** Repeated writes extend the wait, but only up to a limit: they may be a heartbeat. */
  #isQuiet({ gate: { trace }, triggered }: Instance, forMs: number): boolean {
    const nowMs = performance.now();
    const silentMs = nowMs - Math.max(trace.progressMs, triggered?.atMs ?? 0);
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

  async #waitsInDatabase(instance: Instance, other: Instance): Promise<boolean> {
    const slow = [...instance.gate.trace.inFlight].filter(
      ({ arrivedMs }) => performance.now() - arrivedMs > 20,
    );
    for (const [name, { sql }] of this.#context.environment.services) {
      const waiting = slow.flatMap(({ channel, request }) =>
        channel === name ? (request.backendId ?? []) : [],
      );
      if (sql === undefined || waiting.length === 0) continue;
      const blockers = await sql.blockers(waiting);
      if (
        other.gate.trace.exchanges.some(({ request }) => blockers.includes(request.backendId ?? 0))
      )
        return true;
    }
    return false;
  }
}
