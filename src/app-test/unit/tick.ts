/**
 * A tick: a timer of the service takes the lock, works and releases it. The first request of a tick
 * waits in the proxy until the instance has its turn, and the acquire of the next tick until the run is over.
 */
import type { TickCycle } from '../instance/cycle.ts';
import type { Instance } from '../instance/instance.ts';
import type { TimingProfile } from '../instance/profile.ts';
import { cronPeriodMs, idleMs } from '../testbed/timing.ts';
import { signatureFor, type SentRequest, type UnitBounds } from '../traffic/trace.ts';
import { noTraits, type UnitKind, type UnitOfWork } from './unit.ts';
import type { WorkWatch } from './work-watch.ts';

export const tickKind: UnitKind = {
  traits: (profile) => ({
    ...noTraits,
    kind: 'tick',
    isUnprompted: true,
    triesAgain: true,
    isBounded: true,
    isScheduled: profile?.cycle?.kind === 'tick' && profile.cycle.isScheduled,
  }),
  open: (watch) => new Tick(watch),
};

class Tick implements UnitOfWork {
  readonly delayMs = cronPeriodMs;
  readonly #watch: WorkWatch;

  constructor(watch: WorkWatch) {
    this.#watch = watch;
  }

  attach(instance: Instance): void {
    const { gate, name, isReused } = instance;
    const profile = this.#watch.profileOf(name);
    if (profile?.cycle?.kind !== 'tick') return;
    const { cycle, acquires } = profile;
    const bounds = this.#boundsOf(instance, profile, cycle);
    gate.trace.bound(bounds);
    const noteReadiness = (): void => {
      instance.isReady ||= isReused || !gate.trace.startingUp || hasStartedUp(instance, cycle);
    };
    noteReadiness();
    gate.on('changed', noteReadiness);
    gate.deferrals.rule = (channel, request) => {
      const signature = signatureFor(channel, request);
      if (!gate.trace.startingUp)
        return !cycle.sharesChannel && acquires.includes(signature) && this.#hasHadTick(instance);
      // On standby, the suspension holds the request, so that the record shows the delay.
      if (instance.mayBegin || gate.isSuspending || !bounds.opens({ channel, request, signature }))
        return false;
      if (!instance.isReady) {
        instance.isReady = true;
        gate.emit('changed');
      }
      return true;
    };
    // A parked request shows what is stuck behind it, but its process cannot be kept.
    gate.on('arrived', (exchange) => {
      const isAcquire = cycle.sharesChannel && acquires.includes(exchange.signature);
      if (isAcquire && this.#watch.hasLeftSection(instance)) gate.park(exchange);
    });
  }

  hasEnded(instance: Instance): boolean {
    const watch = this.#watch;
    if (watch.hasLeftSection(instance)) return watch.isQuiet(instance, watch.tailMs(instance));
    if (watch.holds(instance.name)) return false;
    const quietMs = watch.foundNoWork(instance) ? watch.tailMs(instance) : this.idleMs(instance);
    return watch.isQuiet(instance, quietMs);
  }

  idleMs({ name, gate }: Instance): number {
    const workMs = this.#watch.profileOf(name)?.workMs ?? 0;
    return gate.trace.startingUp ? Infinity : idleMs + 2 * workMs;
  }

  /** While its tick is held after the end of its lease, an acquire can only come from the next tick. */
  #hasHadTick(instance: Instance): boolean {
    const watch = this.#watch;
    const { name, gate } = instance;
    const hasLostLock = watch.grantsOf(name).length > 0 && !watch.holds(name);
    return watch.hasLeftSection(instance) || (hasLostLock && gate.isHolding);
  }

  /** A timer may fire again while its last tick holds the lock. Such a tick has an owner token of its own. */
  #boundsOf({ name }: Instance, profile: TimingProfile, cycle: TickCycle): UnitBounds {
    const { acquires, releases, renewals, requests } = profile;
    const laterTokens = new Set<string>();
    const isOfLaterTick = ({ signature, request: { tokens = [] } }: SentRequest): boolean => {
      if (!acquires.includes(signature))
        return releases.includes(signature) && tokens.some((one) => laterTokens.has(one));
      const [grant] = this.#watch.tracker.heldBy(name);
      const own = grant?.acquiredBy?.request.tokens;
      const isOnlyAcquire = requests.get(signature) === 1 && !renewals.includes(signature);
      if (own === undefined || !isOnlyAcquire) return false;
      const others = tokens.filter((one) => !own.includes(one));
      for (const one of others) laterTokens.add(one);
      return others.length > 0;
    };
    return {
      startupCounts: cycle.startupCounts,
      opens: ({ signature }) => signature === cycle.opener || acquires.includes(signature),
      roleOf: (sent) => (isOfLaterTick(sent) ? 'background' : 'work'),
    };
  }
}

/** Before a distant tick, only the requests of the start-up show that it is over. */
function hasStartedUp({ gate: { trace } }: Instance, cycle: TickCycle): boolean {
  return (
    cycle.isScheduled &&
    trace.inFlight.size === 0 &&
    [...cycle.startupCounts].every(([signature, count]) => trace.repetitions([signature]) >= count)
  );
}
