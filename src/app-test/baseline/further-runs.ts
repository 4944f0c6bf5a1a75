/** Repeats the serial runs, to show which values are generated and what one process does with two triggers. */
import type { KeptProcesses } from '../reuse/kept-processes.ts';
import { otherInstance, type InstanceName } from '../../chaos/model/app-report.ts';
import type { Testbed } from '../testbed/testbed.ts';
import { isData, type LockModel } from '../engine/lock-model.ts';
import type { ObservedRun } from '../engine/serial-runs.ts';
import type { AppFile } from '../file/read.ts';
import { areTasksAlike } from '../file/enqueue.ts';
import { serialRules } from '../file/schema.ts';
import { variablesUnder } from '../file/templates.ts';
import { ignoreInconclusive, Inconclusive } from '../../chaos/services/inconclusive.ts';
import { profileFor, type TimingProfile } from '../instance/profile.ts';
import { type BaselineRecord, tableId } from '../record/result.ts';
import { orderFrom, pathOf, baselineRun, recordRun, type SerialModel } from './serial-sequences.ts';
import type { WarmUp } from './warm-up.ts';
import { signaturesOf } from '../traffic/trace.ts';
import { mayCheckFiles, wantsReuse } from '../instance/sharing.ts';
import { contestedObjects } from '../traffic/footprints.ts';
import { backgroundMatcher } from '../traffic/background.ts';
import { workOf } from '../traffic/transactions.ts';
import { readChannels } from './channel-facts.ts';
import { admitsSecond } from './left-lock.ts';
import {
  counterKeysIn,
  loneWork,
  provenTokens,
  stampsIn,
  type AdvancedCounter,
  type LoneWork,
} from './prove-tokens.ts';
import { awaitExpiry, type ExpiryWait } from '../engine/expiring-records.ts';
import { getOrInsert } from '../../base/domain/get-or-insert.ts';
import { idOf } from '../verdict/tables.ts';

/** A counter of a temporary server, from which the program may draw IDs. */
type Counter = Readonly<Record<'channel' | 'name' | 'position', string>>;

/** The IDs of an advanced counter have five digits, and differ from those of the next counters. */
const [minAdvance, advanceStep, advanceSteps] = [10_007, 503, 40];

export function serialSettings(
  file: AppFile,
  model: LockModel,
  warmUps: readonly WarmUp[],
): Omit<BaselineRecord, 'runs' | 'compared'> {
  const { app, invariants } = file;
  const leaderWork = warmUps.flatMap(({ section, profile: { keepsLock, routine, renewals } }) =>
    signaturesOf(section, (one) => keepsLock && isData(one, model)).filter(
      (one) => routine?.recurring.includes(one) && !renewals.includes(one),
    ),
  );
  const { cycle, queueColumns = [] } = model.profile;
  const hasOwnWork =
    variablesUnder(app).includes('instance') ||
    (cycle?.kind === 'task' && !areTasksAlike(cycle.enqueueing));
  return {
    serial: serialRules(file).map((rule) => ({
      ...rule,
      ignore: [...rule.ignore, ...queueColumns],
      queueColumns,
      ...(rule.name === file.addedSerial && { isAdded: true }),
    })),
    noErrors: invariants.flatMap((one) => one['no-errors']?.name ?? []),
    // A sends `after` before B does, whichever of them ran first.
    symmetric: (app.b ?? app.after) === undefined && !hasOwnWork,
    lock:
      model.lockNames.length === 0
        ? 'none'
        : model.scope.guessed === true
          ? 'guessed'
          : 'recognized',
    renewals: profileFor(model.profile, 'A').lockRenewals,
    leaderWork: [...new Set(leaderWork)],
  };
}

export class FurtherRuns {
  secondStart: SecondStart = 'on-demand';
  #spacedCount = 0;
  /** The counters from which the first runs have drawn. */
  readonly #counters = new Map<string, Counter>();
  /** What the first run in each order did, by its first instance. */
  readonly #paths = new Map<InstanceName, string>();
  #workOfA: LoneWork | undefined;
  /** By what they wait for. */
  readonly #spacedRuns = new Map<string, Promise<void>>();

  /** Call it before a serial run in two processes. */
  prepareBoth(pool: KeptProcesses): Promise<void> {
    return this.secondStart === 'anew' ? pool.clear() : pool.prepare();
  }

  /** Call it before the first run in an order, and its result afterwards. */
  async watch(testbed: Testbed): Promise<(run: ObservedRun, first: LoneWork) => Promise<void>> {
    if (serialRules(testbed.file).length === 0) return () => Promise.resolve();
    const before = await readCounters(testbed);
    return async (run, first) => {
      if (run.order === 'AB') this.#workOfA = first;
      const after = await readCounters(testbed);
      for (const [id, counter] of before)
        if (after.get(id)?.position !== counter.position) this.#counters.set(id, counter);
      this.#paths.set(run.order === 'AB' ? 'A' : 'B', pathOf(run));
    };
  }

  /** @throws {Inconclusive} */
  async run(pool: KeptProcesses, model: SerialModel, sharesProcess: boolean): Promise<void> {
    for (const first of this.#paths.keys()) await this.#again(pool, model, first);
    await this.#proveTokens(pool, model);
    // Only a run that ends with its first operation can send `after` then.
    for (const first of pool.testbed.file.app.after ? this.#paths.keys() : [])
      model.serialRuns.add(...(await this.#sequence(pool, model, first, 'alone')));
    for (const first of sharesProcess ? this.#paths.keys() : []) {
      const runs = await this.#sequence(pool, model, first, 'one-process');
      model.serialRuns.add(...runs.map((run) => ({ ...run, oneProcess: run.order.length === 2 })));
    }
  }

  /**
   * A value such as the current minute may have been equal in all the earlier serial runs.
   * @returns whether one more run showed that something else varies
   */
  async repeat(pool: KeptProcesses, model: SerialModel): Promise<boolean> {
    const known = model.serialRuns.basis.reference.variation.size;
    await this.#again(pool, model, 'A');
    return model.serialRuns.basis.reference.variation.size > known;
  }

  /** Whether a serial run on a further set of servers ends like those on the first. @throws {Inconclusive} */
  async agreesOn(pool: KeptProcesses, model: SerialModel): Promise<boolean> {
    const runs = await this.#sequence(pool, model, 'A', 'further-servers');
    return !model.serialRuns.wouldVaryMore(runs);
  }

  /**
   * Adds a run in each order, in which the second operation waits until these keys have expired, or a pause has passed.
   * @throws {Inconclusive}
   */
  addSpaced(pool: KeptProcesses, model: SerialModel, gap: ExpiryWait): Promise<void> {
    const id = JSON.stringify([gap.pausedMs, gap.keys.map(idOf).sort()]);
    return getOrInsert(this.#spacedRuns, id, async () => {
      for (const first of this.#paths.keys())
        model.serialRuns.add(...(await this.#sequence(pool, model, first, 'spaced', gap)));
    });
  }

  /** If the program does something else with other IDs, no counter is advanced from then on. */
  async #again(pool: KeptProcesses, model: SerialModel, first: InstanceName): Promise<void> {
    const runs = await this.#sequence(pool, model, first, 'again').catch((error: unknown) => {
      if (error instanceof Inconclusive && this.#counters.size > 0) return [];
      throw error;
    });
    const last = runs.at(-1);
    if (this.#counters.size > 0 && (!last || pathOf(last) !== this.#paths.get(first))) {
      this.#counters.clear();
      await this.#again(pool, model, first);
    } else model.serialRuns.add(...runs);
  }

  /** Its run is no reference for trials: the advanced keys would pass for generated IDs. */
  async #proveTokens(pool: KeptProcesses, model: SerialModel): Promise<void> {
    const { serialRuns } = model;
    const usual = this.#workOfA;
    if (usual === undefined) return;
    const keys = counterKeysIn(usual);
    const isListed =
      stampsIn(usual).every(({ table, column }) => serialRuns.excuses(table, column)) &&
      keys.every(({ table }) => serialRuns.excuses(table));
    const sequences = [...this.#counters.values()].map(() => undefined);
    const counters = [...sequences, ...keys].map((key, at) => ({ key, distance: distanceOf(at) }));
    if (isListed || counters.length === 0) return;
    await this.prepareBoth(pool);
    const executor = baselineRun(pool.testbed, model, 'tokens', pool);
    const proven = await executor
      .run(['A', 'B'], async () => {
        await advanceCounters(pool.testbed, [...this.#counters.values()]);
        await raiseKeys(pool.testbed, counters);
        const { valve } = await executor.start('A');
        await executor.finish();
        const advanced = loneWork(valve.trace.exchanges, await executor.readData(true));
        if (admitsSecond(executor, model.profile, 'A')) {
          await executor.start('B');
          await executor.finish();
        }
        await executor.sendAfter();
        const run = await recordRun(executor, model, 'AB', () => executor.stop(true));
        const isAlike = pathOf(run) === this.#paths.get('A');
        return isAlike ? provenTokens(usual, advanced, counters) : [];
      })
      .catch(ignoreInconclusive);
    serialRuns.acceptTokens(proven ?? []);
  }

  async #sequence(
    pool: KeptProcesses,
    model: SerialModel,
    first: InstanceName,
    kind: 'again' | 'alone' | 'one-process' | 'spaced' | 'further-servers',
    gap?: ExpiryWait,
  ): Promise<readonly ObservedRun[]> {
    const second = otherInstance(first);
    const usesBoth = kind !== 'alone' && kind !== 'one-process';
    await (usesBoth ? this.prepareBoth(pool) : pool.prepare());
    // Each set of expired keys has a run, and so a log folder, of its own.
    const number = kind === 'spaced' ? `-${(this.#spacedCount += 1)}` : '';
    const name = `${kind}${first === 'B' ? '-b' : ''}${number}`;
    const executor = baselineRun(pool.testbed, model, name, pool);
    return executor.run(usesBoth ? [first, second] : [first], async () => {
      const runs: ObservedRun[] = [];
      await advanceCounters(pool.testbed, [...this.#counters.values()]);
      if (kind === 'again' && !pool.hasStarted) runs.push(await recordRun(executor, model, ''));
      await executor.start(first);
      await executor.finish();
      if (kind === 'again') runs.push(await recordRun(executor, model, first));
      const afterExpiryOf = gap && (await awaitExpiry(executor, gap));
      if (kind !== 'alone' && admitsSecond(executor, model.profile, first)) {
        if (kind === 'one-process') await executor.triggerAgain(second);
        else await executor.start(second);
        await executor.finish();
      }
      await executor.sendAfter();
      const order = kind === 'alone' ? first : orderFrom(first);
      runs.push(await recordRun(executor, model, order, () => executor.stop(true)));
      const facts = { afterExpiryOf, pausedMs: gap?.pausedMs, advanced: this.#counters.size > 0 };
      return runs.map((run) => ({ ...run, ...facts }));
    });
  }
}

async function readCounters({ services, temporary }: Testbed): Promise<Map<string, Counter>> {
  const all = new Map<string, Counter>();
  for (const [channel, { data }] of [...services].filter(([, one]) => temporary.includes(one)))
    for (const [name, position] of (await data?.counters?.read()) ?? [])
      all.set(tableId(channel, name), { channel, name, position });
  return all;
}

function distanceOf(index: number): number {
  return minAdvance + advanceStep * (index % advanceSteps);
}

async function raiseKeys(
  { services }: Testbed,
  counters: readonly AdvancedCounter[],
): Promise<void> {
  for (const { key, distance } of counters)
    if (key) await services.get(key.table.channel)?.data?.raiseKey?.(key.key, distance);
}

async function advanceCounters({ services }: Testbed, counters: readonly Counter[]): Promise<void> {
  for (const [own, service] of services) {
    const steps = counters.flatMap(({ channel, name }, index) =>
      own === channel ? [[name, distanceOf(index)] as const] : [],
    );
    if (steps.length > 0) await service.data?.counters?.advance(new Map(steps));
  }
}

/**
 * When a serial run starts its second process.
 * - `at-once`: together with the first, because it does nothing that matters before its trigger
 * - `on-demand`: after the first has finished, unless one is already running
 * - `anew`: always then, because it loads data that the first changes. Runs with and without that
 *   change would differ, and `serial` would take the difference for a generated value.
 */
export type SecondStart = 'at-once' | 'on-demand' | 'anew';

/** @param recurring the signatures of its timers */
export async function chooseSecondStart(
  testbed: Testbed,
  profile: TimingProfile,
  warmUps: readonly WarmUp[],
  recurring: ReadonlySet<string>,
): Promise<SecondStart> {
  const { file } = testbed;
  if (!wantsReuse(file) || file.app.replicas === 1) return 'on-demand';
  const channels = await readChannels(testbed);
  const startup = warmUps.flatMap((one) => one.startup);
  const work = warmUps.flatMap(({ instance }) => {
    const { exchanges } = instance.valve.trace;
    const isBackground = backgroundMatcher(exchanges, profile.background);
    return workOf(exchanges).filter((one) => !isBackground(one));
  });
  const loads = startup.filter(
    ({ request, signature }) => request.effect === 'read' && !recurring.has(signature),
  );
  if (serialRules(file).length > 0 && contestedObjects(loads, work, channels).some(Boolean))
    return 'anew';
  const onlyAnswers = [profile, profileFor(profile, 'B')].every(
    (one) => one.triggerWaits && !one.writesAtStartup && !one.keepsLock,
  );
  const isPlain = onlyAnswers && file.app.companions === undefined && !mayCheckFiles(file);
  return isPlain && contestedObjects(startup, work, channels).length === 0
    ? 'at-once'
    : 'on-demand';
}
