/** Derives from a lone run what a whole tick of a service consists of, and how many its work needs. */
import { groupBy } from '../../base/domain/group-by.ts';
import { maskName } from '../../chaos/proxy/mask.ts';
import { ignoreInconclusive } from '../../chaos/services/inconclusive.ts';
import type { RoundPlan, TickCycle } from '../instance/cycle.ts';
import type { TimingProfile } from '../instance/profile.ts';
import { guardsOwnWork, type InstanceGrant } from '../lock/grant.ts';
import type { Testbed } from '../testbed/testbed.ts';
import { drainMs, tickWatchMs } from '../testbed/timing.ts';
import { longestGapMs, signaturesOf, type Exchange } from '../traffic/trace.ts';
import { isTransactionControl } from '../traffic/transactions.ts';
import { requirePeriod } from './declared-keys.ts';
import { findTick, type FirstTick, type FoundTick } from './find-tick.ts';
import { maxRestMs } from './first-tick.ts';
import { lockRowsOf } from './lock-rows.ts';
import { runAlone, type LoneRun } from './lone-run.ts';
import { noteSchedule } from './schedule-advice.ts';
import { isLocked, type WarmUp } from './warm-up.ts';

type Describe = (run: WarmUp, found: WarmUp & FoundTick, work: readonly Exchange[]) => WarmUp;

/** What a first run before the lone one has shown. */
interface EarlierRun extends Pick<TickCycle, 'isScheduled' | 'lockRows'> {
  readonly sleptMs: number;
}

/** The requests with which the ticks of a lone run began. */
interface Ticks {
  /** Without set-up and transaction control. */
  readonly steps: readonly Exchange[];
  readonly records: readonly string[];
  readonly polls: readonly string[];
  /** For each of the records and polls. */
  readonly series: readonly (readonly Exchange[])[];
  /** When the first tick without work began. */
  readonly nextMs: number;
  /** The grants until then. */
  readonly worked: readonly InstanceGrant[];
  /** It has a lock that nothing shows to be part of a tick, as that of a job with a long period. */
  readonly hasStrayLock: boolean;
}

/**
 * @param single the first run, as one critical section
 * @param describe builds the profile of a run from the requests of its work
 * @param known the lone run, if it came first
 * @returns `single`, unless the work of the service comes to an end @throws {Inconclusive}
 */
export async function withRounds(
  testbed: Testbed,
  single: WarmUp,
  { isScheduled }: TickCycle,
  describe: Describe,
  known: LoneRun | undefined,
): Promise<WarmUp> {
  const { rounds, period } = testbed.file.app;
  const isTooRare = isScheduled && single.sleptMs > tickWatchMs && single.grants.length === 1;
  if (rounds > 1 || (isTooRare && period === undefined)) return single;
  const lockRows = lockRowsOf(testbed, single);
  const lone =
    known ?? (await runAlone(testbed, single.instance.name, lockRows).catch(ignoreInconclusive));
  if (lone === undefined) return single;
  const whole = inRounds(lone, describe, { sleptMs: single.sleptMs, isScheduled, lockRows });
  if (whole !== undefined) return whole;
  const untested = lone.run.grants.filter(({ record }) => !single.scope.includes(record));
  const names = [
    ...single.otherLockNames,
    ...lone.run.otherLockNames,
    ...untested.map(({ record }) => testbed.store.nameOf(record)),
  ];
  return { ...single, otherLockNames: [...new Set(names)] };
}

/** @returns undefined if each instance is to get one critical section instead @throws {Inconclusive} */
export function inRounds(
  lone: LoneRun,
  describe: Describe,
  { sleptMs = 0, isScheduled = false, lockRows }: Partial<EarlierRun> = {},
): WarmUp | undefined {
  const run = { ...lone.run, sleptMs };
  const ticks = ticksOf(lone);
  requirePeriod(run.instance.process.testbed.file, periodOf(ticks.series) ?? 0);
  const found = lone.hasSettled && !ticks.hasStrayLock && findTick(run, firstTickOf(lone, ticks));
  const plan = planOf(ticks, found ? found.cycle.opener : '');
  noteSchedule(run.instance.process.testbed, plan.periodMs);
  if (!found || !needsRounds(lone, plan, found.cycle, ticks.worked)) return undefined;
  const cycle = {
    ...cycleOf(found, plan, lone, lockRows),
    ...scheduleOf(found.cycle, plan, isScheduled),
  };
  const work = lone.exchanges.filter(({ arrivedMs }) => arrivedMs < ticks.nextMs);
  const whole = describe(run, { ...run, ...found, cycle, grants: ticks.worked }, work);
  const writes = cycle.startsIdle === true && { writesAtStartup: false, startupLeavesData: false };
  const profile = { ...whole.profile, acquires: acquiresOf(lone), ...timesOf(ticks), ...writes };
  return { ...whole, profile, result: undefined };
}

/** A later tick may update the row that the first one inserted. */
function acquiresOf({ run: { grants } }: LoneRun): readonly string[] {
  return [...new Set(grants.flatMap(({ acquiredBy }) => acquiredBy?.signature ?? []))];
}

function cycleOf(
  { cycle, startup }: FoundTick,
  plan: RoundPlan,
  lone: LoneRun,
  lockRows: string | undefined,
): TickCycle {
  const [insert = '', update] = acquiresOf(lone);
  const counters = groupBy(
    lone.counters.map(({ field }) => field),
    (field) => (lone.businessFields.includes(field) ? 'every-tick-and-work' : 'every-tick'),
  );
  // With its row in place, an INSERT that does not acquire the lock changes nothing.
  const uses = startup.filter(({ tableUse }) => !(lockRows && tableUse?.writesLease));
  return {
    ...cycle,
    plan,
    lockRows,
    aliases:
      lockRows && update && plan.records.length === 1 ? new Map([[update, insert]]) : undefined,
    sendsOnlyTicks: sendsOnlyTicks(lone, plan),
    startsIdle: uses.every(isTransactionControl),
    incidental: new Map([...counters].map(([reason, fields]) => [reason, new Set(fields)])),
  };
}

function sendsOnlyTicks(lone: LoneRun, { polls }: RoundPlan): boolean {
  const { grants, profile } = lone.run;
  const steps = [...polls, ...acquiresOf(lone)];
  const isOfTick = (one: Exchange): boolean =>
    one.ordinal === 0 ||
    isTransactionControl(one) ||
    steps.includes(one.signature) ||
    isLocked(one, grants);
  const later = lone.exchanges.filter(({ arrivedMs }) => arrivedMs > (grants[0]?.fromMs ?? 0));
  return profile.renewals.length === 0 && later.every(isOfTick);
}

function ticksOf({ run: { grants }, exchanges, otherGrants, workedMs }: LoneRun): Ticks {
  const steps = exchanges.filter((one) => one.ordinal > 0 && !isTransactionControl(one));
  const recurring = [...groupBy(grants, ({ record }) => record)].filter(([, all]) =>
    all.some(({ fromMs }) => fromMs > workedMs),
  );
  const ofJobs = recurring.flatMap(([, all]) => all);
  const acquires = grants.map(({ acquiredBy }) => acquiredBy?.signature);
  const isOutside = (one: Exchange): boolean =>
    !isLocked(one, grants) && !acquires.includes(one.signature);
  const idle = signaturesOf(steps, (one) => one.arrivedMs > workedMs && isOutside(one));
  const items = grants.filter(
    (one) => !ofJobs.includes(one) && !(one.acquiredBy && isLocked(one.acquiredBy, ofJobs)),
  );
  const searches = [...groupBy(items, ({ record }) => maskName(record)).values()].map(
    ([first]) =>
      steps.findLast((one) => one.arrivedMs < (first?.fromMs ?? 0) && idle.includes(one.signature))
        ?.signature,
  );
  // A job whose lock is not tested must still run in every round, or the data would depend on the time.
  const others = otherGrants.flatMap((one) =>
    guardsOwnWork(one, grants) ? one.acquiredBy?.signature : undefined,
  );
  const polls = idle.filter((signature) => [...searches, ...others].includes(signature));
  const series = [
    ...recurring.map(([, all]) => all.flatMap(({ acquiredBy }) => acquiredBy ?? [])),
    ...polls.map((poll) => steps.filter(({ signature }) => signature === poll)),
  ];
  const hasStrayLock = series.length > 0 && searches.includes(undefined);
  const nextMs = Math.min(
    ...series.flat().flatMap(({ arrivedMs }) => (arrivedMs > workedMs ? arrivedMs : [])),
  );
  const worked = grants.filter(({ fromMs }) => fromMs < nextMs);
  const records = recurring.map(([record]) => record);
  return { steps, records, polls, series, nextMs, worked, hasStrayLock };
}

function firstTickOf({ run: { grants }, exchanges }: LoneRun, { series, polls }: Ticks): FirstTick {
  const leftMs = grants[0]?.toMs ?? 0;
  const [second] = series
    .flatMap((all) => all.find(({ arrivedMs }, at) => at > 0 && arrivedMs > leftMs) ?? [])
    .sort((a, b) => a.arrivedMs - b.arrivedMs);
  const untilMs = second?.arrivedMs ?? Infinity;
  const next = second && !polls.includes(second.signature) ? second : undefined;
  return {
    next,
    grants: grants.filter(({ toMs = Infinity }) => toMs < untilMs),
    exchanges: exchanges.filter((one) => one.arrivedMs <= untilMs && one !== next),
  };
}

/** That of the rarest job. */
function periodOf(series: Ticks['series']): number | undefined {
  if (series.length === 0) return undefined;
  return Math.max(...series.map((all) => longestGapMs(all, all.at(-1)?.arrivedMs ?? 0)));
}

function planOf(
  { steps, records, polls, series, nextMs, worked }: Ticks,
  opener: string,
): RoundPlan {
  const isAcquire = worked.some(({ acquiredBy }) => acquiredBy?.signature === opener);
  const counts = series.map((all) => all.filter(({ arrivedMs }) => arrivedMs < nextMs).length);
  const shapes = groupBy(records, (record) => maskName(record));
  const workRounds = series.length > 0 ? Math.max(1, Math.min(...counts)) : 1;
  // Jobs may share the statements that take and release their locks.
  const perRound = (signature: string): number => {
    const users = worked.filter((one) =>
      [one.acquiredBy?.signature, one.releasedBy?.signature].includes(signature),
    );
    return (
      new Set(users.map(({ record }) => record)).size ||
      Math.max(1, ...[...shapes.values()].map(({ length }) => length))
    );
  };
  const idle =
    shapes.size + polls.length > 1
      ? signaturesOf(steps, ({ arrivedMs }) => arrivedMs >= nextMs)
      : [];
  return {
    records,
    polls: isAcquire ? polls : [...new Set([opener, ...polls])],
    locksItems: worked.some(({ record }) => !records.includes(record)),
    workRounds,
    periodMs: periodOf(series),
    repeats: new Map(idle.map((signature) => [signature, workRounds * perRound(signature)])),
  };
}

/**
 * If one critical section is all the work, and every tick does that work again, a fixed number of
 * sections lets `serial` compare it exactly. An update that reads its counter first can be lost.
 */
function needsRounds(
  { exchanges, counters, changes }: LoneRun,
  { periodMs }: RoundPlan,
  { sharesChannel }: TickCycle,
  worked: readonly InstanceGrant[],
): boolean {
  if (sharesChannel && (periodMs ?? Infinity) < 2 * drainMs) return false;
  if (worked.length > 1) return true;
  const reads = exchanges.flatMap(({ request }) =>
    request.effect === 'read' ? (request.access?.reads ?? []) : [],
  );
  const isCounted = (table: string): boolean => counters.some((one) => one.table === table);
  const isRead = counters.some(({ table }) =>
    reads.some((name) => table.toLowerCase().endsWith(name.toLowerCase())),
  );
  return periodMs !== undefined && !isRead && changes.some(({ table }) => !isCounted(table));
}

function scheduleOf(
  { restartReason }: TickCycle,
  { periodMs = Infinity, repeats }: RoundPlan,
  wasScheduled: boolean,
): Pick<TickCycle, 'isScheduled' | 'restartReason'> {
  if (wasScheduled || periodMs > maxRestMs)
    return {
      isScheduled: true,
      restartReason: 'a new process begins its tick as soon as a kept one would.',
    };
  return {
    isScheduled: false,
    restartReason:
      repeats.size > 0 ? 'its jobs must run in the same order in every trial.' : restartReason,
  };
}

/** The work may span several ticks, but these times concern one. */
function timesOf({
  steps,
  series,
  nextMs,
  worked,
}: Ticks): Pick<TimingProfile, 'tailMs' | 'sectionMs'> {
  const openers = new Set(series.flat().map(({ signature }) => signature));
  const gapsMs = steps.map((one, at) => {
    const isInTick =
      one.arrivedMs > (worked[0]?.fromMs ?? 0) &&
      one.arrivedMs < nextMs &&
      !openers.has(one.signature);
    return isInTick && !isLocked(one, worked) ? one.arrivedMs - (steps[at - 1]?.arrivedMs ?? 0) : 0;
  });
  return {
    tailMs: Math.max(...gapsMs),
    sectionMs: Math.max(...worked.map(({ fromMs, toMs = fromMs }) => toMs - fromMs)),
  };
}

/** A frequent job ticks on while a rarer one is due. Those ticks have no work, and so no points. */
export function withoutRepeats(
  runs: readonly (readonly Exchange[])[],
  { cycle, acquires }: TimingProfile,
): readonly (readonly Exchange[])[] {
  if (cycle?.kind !== 'tick' || !cycle.plan?.repeats.size) return runs;
  const { repeats } = cycle.plan;
  const isRepeat = ({ signature, ordinal }: Exchange): boolean =>
    ordinal > (repeats.get(signature) ?? Infinity);
  // Only by chance does one job begin while another holds its lock.
  const alone = (one: Exchange): Exchange =>
    acquires.includes(one.signature) ? { ...one, occurrence: 0 } : one;
  return runs.map((run) => run.filter((one) => !isRepeat(one)).map(alone));
}
