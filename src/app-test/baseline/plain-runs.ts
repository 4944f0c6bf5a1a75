/** The runs without a fault in which an instance begins alone. */
import type { KeptProcesses } from '../reuse/kept-processes.ts';
import { afterExchanges, type ColdRun } from '../reuse/kept-state.ts';
import { reliesOnSerial } from '../file/invariants.ts';
import {
  orderFrom,
  repeatsWork,
  baselineRun,
  recordRun,
  type SerialModel,
} from './serial-sequences.ts';
import { type AppProblem, type InstanceName, otherInstance } from '../../chaos/model/app-report.ts';
import type { Violation } from '../../chaos/model/violation.ts';
import type { UsualRequests } from '../engine/at-most-once.ts';
import { crashed, failingAfter, failsAlone, resetHint } from './checks.ts';
import type { Testbed } from '../testbed/testbed.ts';
import type { Executor, InstanceOptions } from '../engine/executor.ts';
import { Inconclusive } from '../../chaos/services/inconclusive.ts';
import { requireProxies } from '../instance/bypass.ts';
import type { Instance } from '../instance/instance.ts';
import { profileFor, type TimingProfile } from '../instance/profile.ts';
import type { Exchange } from '../traffic/trace.ts';
import { checkFinalState, checkInvariants } from '../engine/invariants.ts';
import { startWatched, untilSettled } from './warm-up.ts';
import { maxSlowdownMs, maxStandbyMs } from '../testbed/timing.ts';
import { FurtherRuns } from './further-runs.ts';
import type { DataState } from '../engine/data-state.ts';
import type { ObservedRun } from '../engine/serial-runs.ts';
import { loneWork } from './prove-tokens.ts';
import { findTokens } from './find-tokens.ts';
import { workOf } from '../traffic/transactions.ts';
import { findEndlessWrites } from './endless-writes.ts';
import { admitsSecond } from './left-lock.ts';

export interface Sequence {
  /** The requests of the first instance, before the second started. */
  readonly first: readonly Exchange[];
  readonly second: readonly Exchange[];
  /** False if the first instance kept its lock, so that the second did not start. */
  readonly hasSecond: boolean;
  readonly instance: Instance;
  readonly faultFree: readonly Exchange[];
  readonly violations: readonly Violation[];
  /** Both instances held the same record of the lock. */
  readonly sharesLock: boolean;
}

/**
 * For a timer, a further run would wait for further ticks.
 * @param isRepeated another run will show which values the program generates
 */
export function needsSlowRun({ cycle }: TimingProfile, isRepeated: boolean): boolean {
  if (cycle?.kind !== 'tick') return true;
  return !cycle.isScheduled && !(isRepeated && cycle.sendsOnlyTicks === true);
}

/** The next process can load its code while a timer waits for the one tick that shows its work to be done. */
async function preloadAfterTick(
  executor: Executor,
  instance: Instance,
  next: InstanceName,
): Promise<void> {
  const { cycle } = executor.completion.watch.profileOf(instance.name) ?? {};
  const { workRounds, periodMs = Infinity } =
    (cycle?.kind === 'tick' ? cycle.plan : undefined) ?? {};
  if (workRounds !== 1 || periodMs > maxStandbyMs || executor.testbed.file.app.replicas === 1)
    return;
  if (await executor.until(() => executor.completion.isFinished(instance)))
    await executor.preload(next);
}

export class PlainRuns {
  readonly cold = {
    coldRuns: { A: [] as ColdRun[], B: [] as ColdRun[] },
    coldSeconds: { A: [] as ColdRun[], B: [] as ColdRun[] },
    coldAfter: [] as Exchange[],
    cacheFills: new Set<string>(),
  };
  readonly further = new FurtherRuns();
  /** What the first run of each instance has left. */
  firstStates: Partial<Record<InstanceName, DataState | undefined>> = {};
  /** Set if an instance fails even alone. */
  failure: AppProblem | undefined;
  readonly #testbed: Testbed;
  readonly #pool: KeptProcesses;

  constructor(pool: KeptProcesses) {
    this.#testbed = pool.testbed;
    this.#pool = pool;
  }

  /** The instances that do the same work. */
  #alike(name: InstanceName): readonly InstanceName[] {
    return this.#testbed.file.app.b === undefined ? ['A', 'B'] : [name];
  }

  #recordAlone(instance: Instance, result: ColdRun['result']): void {
    const { file } = this.#testbed;
    const failure = (this.failure ??= failsAlone(instance));
    // Trials can still violate another invariant, but `serial` would compare two failures.
    if (failure !== undefined && reliesOnSerial(file))
      throw new Inconclusive(failure.code, failure.message, failure.hint);
    if (instance.isReused) return;
    for (const name of this.#alike(instance.name))
      this.cold.coldRuns[name].push({ exchanges: [...instance.valve.trace.exchanges], result });
  }

  /** A trial runs two instances, so the invariants must hold when two run without a fault. */
  inSequence(model: SerialModel, name: InstanceName, usual?: UsualRequests): Promise<Sequence> {
    const other = otherInstance(name);
    const label = name === 'A' ? 'sequence' : 'sequence-b';
    const executor = baselineRun(this.#testbed, model, label, this.#pool);
    return executor.run([name, other], async () => {
      const noteRun = await this.further.watch(this.#testbed);
      const initial = this.#pool.hasStarted ? [] : [await recordRun(executor, model, '')];
      if (this.further.secondStart === 'at-once') await executor.launchAll([name, other]);
      const [instance, alone] = await this.#runAlone(executor, model, name, { next: other });
      const first = [...instance.valve.trace.exchanges];
      model.serialRuns.leaveOut(findTokens(workOf(first), alone.state), 'tokens');
      const endless = findEndlessWrites(model.profile, this.firstStates[name], alone.state);
      model.serialRuns.leaveOut(endless, 'incidental');
      if (admitsSecond(executor, model.profile, name)) {
        const second = await startWatched(executor, other);
        await executor.finish();

        // A job may exit with an error because it found no work.
        const looked =
          executor.completion.traits.endsWithExit && second.valve.trace.exchanges.length > 0;
        if (second.program.hasCrashed && !looked && executor.tracker.grantsOf(other).length === 0)
          throw crashed(second);
      }
      const faultFree = executor.exchanges;
      const violations: Violation[] = [];
      await this.#sendAfter(executor);
      const result = await recordRun(executor, model, orderFrom(name), async () => {
        violations.push(...(await checkFinalState(executor, usual ?? { faultFree, periodic: [] })));
        violations.push(...(await checkInvariants(this.#testbed, 'during')));
      });
      model.serialRuns.add(...initial, alone, result);
      await noteRun(result, loneWork(first, alone.state));
      const second = faultFree.filter((one) => one.actor === other);
      for (const one of executor.instances[1]?.isReused === false ? this.#alike(other) : [])
        this.cold.coldSeconds[one].push({ exchanges: second, result });
      const [own, others] = [name, other].map((one) => executor.tracker.grantsOf(one));
      const sharesLock = own?.some(({ record }) => others?.some((one) => one.record === record));
      const facts = { sharesLock: sharesLock === true, hasSecond: executor.instances.length > 1 };
      return { first, second, instance, faultFree, violations, ...facts };
    });
  }

  async #sendAfter(executor: Executor): Promise<void> {
    await executor.sendAfter();
    const cold = executor.instances.filter(({ isReused }) => !isReused);
    this.cold.coldAfter.push(...cold.flatMap(afterExchanges));
    this.failure ??= failingAfter(this.#testbed, executor.instances);
  }

  /** Delays the requests of the critical section, so that timers send more than in the other run. */
  async slowRun(model: SerialModel, section: readonly Exchange[]): Promise<readonly Exchange[]> {
    const { leaseMs = Infinity, acquires } = model.profile;
    const signatures = new Set(section.map(({ signature }) => signature));
    const delayMs = Math.min(maxSlowdownMs, leaseMs / 4) / Math.max(1, signatures.size);
    const delayOf = ({ occurrence, ordinal }: Exchange): number =>
      (acquires.length > 0 ? occurrence : ordinal) === 1 ? delayMs : 0;
    // The other name shows whether the content of a request depends on ${instance}.
    const name = this.#testbed.file.app.b === undefined ? 'B' : 'A';
    if (this.#testbed.file.app.replicas === 1) await this.#pool.clear();
    return baselineRun(this.#testbed, model, 'slow').run([name], async (executor) => {
      const [{ valve }, run] = await this.#runAlone(executor, model, name, { delayMs: delayOf });
      // The delay may let a timer race with the handler. Such a run is no serial run.
      const usual = this.#testbed.file.app.trigger && this.cold.coldRuns.A[0]?.result;
      if (!usual || !repeatsWork(run, usual)) model.serialRuns.add(run);
      return [...valve.trace.exchanges];
    });
  }

  async #runAlone(
    executor: Executor,
    model: SerialModel,
    name: InstanceName,
    { delayMs, next }: Pick<InstanceOptions, 'delayMs'> & { readonly next?: InstanceName },
  ): Promise<readonly [Instance, ObservedRun]> {
    const instance = await startWatched(executor, name, { delayMs, untriggered: true });
    const { background, triggerWaits, takesLock } = profileFor(model.profile, name);
    if (background?.size && triggerWaits && !instance.isReused)
      await untilSettled(executor, instance, [...background.keys()]);
    instance.allowTrigger();
    if (next !== undefined) await preloadAfterTick(executor, instance, next);
    await executor.finish();
    await requireProxies(instance);
    const run = await recordRun(executor, model, name);
    this.#recordAlone(instance, run);
    const hasLocked = executor.tracker.grantsOf(name).length > 0;
    if (!hasLocked && instance.program.hasCrashed) throw crashed(instance);
    if (hasLocked || !takesLock) return [instance, run];
    throw new Inconclusive(
      'state-not-reset',
      `the program took the lock in its first run, but not in a later one (${instance.summary})`,
      resetHint,
    );
  }
}
