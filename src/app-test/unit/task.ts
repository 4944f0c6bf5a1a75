/**
 * A task: a worker takes it from a queue, and then takes a lock of its own. The worker's request for
 * a task waits in the proxy until the instance has its turn, and the next one until the run is over.
 */
import type { WireRequest } from '../../proxy/wire.ts';
import type { TaskCycle } from '../instance/cycle.ts';
import type { Instance } from '../instance/instance.ts';
import { drainMs, idleMs } from '../testbed/timing.ts';
import { namesOf, signatureFor, type SentRequest, type UnitBounds } from '../traffic/trace.ts';
import { TaskSupply } from './task-supply.ts';
import { noTraits, type UnitKind, type UnitOfWork } from './unit.ts';
import type { WorkWatch } from './work-watch.ts';

export const taskKind: UnitKind = {
  traits: (profile) => ({
    ...noTraits,
    kind: 'task',
    isUnprompted: true,
    canStandBy: true,
    isBounded: true,
    showsEnd: profile?.cycle?.kind === 'task' && profile.cycle.blocksWhenDone,
  }),
  open: (watch) => new Task(watch),
};

/** Whether a request asks the queue for a task, or waits until it has one. */
export function asksForTask(
  cycle: TaskCycle,
  { channel, request, signature }: SentRequest,
): boolean {
  const waits = request.blocking && request.records?.some((one) => cycle.records.includes(one));
  return signature === cycle.opener || (channel === cycle.channel && waits === true);
}

class Task implements UnitOfWork {
  readonly #watch: WorkWatch;
  readonly #instances: Instance[] = [];
  /** The instances that have sent a blocking read since they took their task. */
  readonly #waitingAgain = new Set<Instance>();
  #supply: TaskSupply | undefined;

  constructor(watch: WorkWatch) {
    this.#watch = watch;
  }

  async prepare(): Promise<void> {
    const { known, testbed } = this.#watch;
    const cycle = known.profile?.cycle;
    if (cycle?.kind === 'task') this.#supply = await TaskSupply.open(testbed, cycle);
  }

  attach(instance: Instance): void {
    const { gate, name, isReused } = instance;
    const [cycle, supply] = [this.#watch.profileOf(name)?.cycle, this.#supply];
    if (cycle?.kind !== 'task' || supply === undefined) return;
    this.#instances.push(instance);
    instance.isReady = isReused;
    gate.trace.bound(this.#boundsOf(instance, cycle, supply));
    gate.deferrals.rule = (channel, request) =>
      asksForTask(cycle, { channel, request, signature: signatureFor(channel, request) }) &&
      this.#mustWait(instance, request, supply);
    gate.on('admitted', (exchange) => {
      if (supply.isFor(instance) && asksForTask(cycle, exchange))
        gate.delay(exchange, this.#orAbort(instance, supply.fill()));
    });
    gate.on('replied', (exchange) => {
      if (!supply.isFor(instance) || !asksForTask(cycle, exchange)) return;
      const noted = supply.noteReply().then(() => {
        for (const one of this.#instances) one.gate.deferrals.review();
      });
      gate.delay(exchange, this.#orAbort(instance, noted));
    });
  }

  hasEnded(instance: Instance): boolean {
    const watch = this.#watch;
    if (this.awaitsNext(instance)) return watch.isQuiet(instance, drainMs);
    if (watch.hasLeftSection(instance)) return watch.isQuiet(instance, watch.tailMs(instance));
    return !watch.holds(instance.name) && watch.isQuiet(instance, this.idleMs(instance));
  }

  awaitsNext(instance: Instance): boolean {
    const cycle = this.#watch.profileOf(instance.name)?.cycle;
    return cycle?.kind === 'task' && cycle.blocksWhenDone && this.#waitingAgain.has(instance);
  }

  idleMs(instance: Instance): number {
    const workMs = this.#watch.profileOf(instance.name)?.workMs ?? 0;
    return this.#supply?.hasServed(instance) === true ? idleMs + 2 * workMs : Infinity;
  }

  /** A poll may share its connection with the work, so it passes while the queue is empty. */
  #mustWait(instance: Instance, { blocking = false }: WireRequest, supply: TaskSupply): boolean {
    const hasTask = supply.hasServed(instance);
    const waitsAgain = hasTask && blocking && !this.#waitingAgain.has(instance);
    const isNews = !instance.isReady || waitsAgain;
    instance.isReady = true;
    if (waitsAgain) this.#waitingAgain.add(instance);
    if (isNews) instance.gate.emit('changed');
    if (hasTask) return blocking || supply.isReserved;
    return !instance.mayBegin || !supply.reserve(instance);
  }

  #orAbort({ gate }: Instance, work: Promise<void>): Promise<unknown> {
    return work.catch((error: unknown) => gate.emit('failed', error));
  }

  /** Whatever a worker sends before it has asked for a task is its own, also if no earlier run has shown it. */
  #boundsOf(instance: Instance, cycle: TaskCycle, supply: TaskSupply): UnitBounds {
    const { gate } = instance;
    const { work, background, keys, startupCounts } = cycle;
    gate.on('arrived', ({ signature }) => {
      if (gate.trace.startingUp && !work.has(signature)) background.add(signature);
    });
    return {
      startupCounts,
      opens: (sent) => asksForTask(cycle, sent),
      // The polls and timers of a queue never end, so they must not prolong a task.
      roleOf: (sent) => {
        if (asksForTask(cycle, sent))
          return supply.hasServed(instance) ? 'background' : 'bookkeeping';
        if (work.has(sent.signature)) return 'work';
        if (background.has(sent.signature)) return 'background';
        const names = namesOf(sent.request);
        if (names.length === 0 || !names.every((name) => keys.has(name))) return 'work';
        return this.#watch.hasLeftSection(instance) ? 'background' : 'bookkeeping';
      },
    };
  }
}
