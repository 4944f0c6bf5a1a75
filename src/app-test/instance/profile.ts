/** How a program behaves without a fault. Trials use it to tell when an instance has finished. */
import { requestedLeaseMs } from '../record/requested-lease.ts';
import type { AppReport, InstanceName } from '../../chaos/model/app-report.ts';
import type { Enqueueing } from '../file/enqueue.ts';
import { isLooping } from '../file/schema.ts';
import { expires, isOwnedByHost, type InstanceGrant } from '../lock/grant.ts';
import type { TaskCycle, TickCycle } from './cycle.ts';
import type { Instance } from './instance.ts';
import { routineOf, type Routine } from './routine.ts';
import { backgroundMatcher, isQueued } from '../traffic/background.ts';
import {
  takesTask,
  isNovel,
  longestGapMs,
  type Exchange,
  type BackgroundTraffic,
  signaturesOf,
} from '../traffic/trace.ts';
import type { Backlog } from '../testbed/backlog.ts';
import { idleMs } from '../testbed/timing.ts';

export interface TimingProfile {
  /** From the start of the process to the first grant or, without one, to the first work. */
  readonly startupMs: number;
  /** The longest silence in that time, once it has sent a request. */
  readonly startupGapMs: number;
  /** From then to the end of the work. */
  readonly sectionMs: number;
  /** From the first request of the work to its end. */
  readonly workMs: number;
  /** From the first release, or the later answer to the trigger, to the last request that may have an effect. */
  readonly tailMs: number;
  readonly leaseMs: number | undefined;
  readonly ends?: AppReport['lock']['ends'];
  /** Request signatures. */
  readonly acquires: readonly string[];
  readonly renewals: readonly string[];
  readonly releases: readonly string[];
  /** The renewals without those of other keys, such as the registration of a worker. Only these can show a lost lock. */
  readonly lockRenewals: readonly string[];
  /** Its lock belongs to an etcd lease, or to a session of ZooKeeper or a database. */
  readonly inSession?: boolean;
  /** It takes a task from a queue, and locks that task only with its next request. */
  readonly claimsBeforeLock?: boolean;
  readonly takesLock: boolean;
  /** It is a service without a trigger, and the owner of its lock is the name of this machine. */
  readonly ownerIsHostName?: boolean;
  /** The program never releases its lock, so the other instance cannot acquire it. */
  readonly keepsLock: boolean;
  /** It never releases that lock, but the next instance was seen to wait until the lease had ended. */
  readonly outwaitsLock?: boolean;
  /** It still writes after its lease has expired. */
  readonly outlivesLease: boolean;
  /** It writes before it is triggered, so two instances must not start up together. */
  readonly writesAtStartup: boolean;
  /** False if the servers had the same data after those writes, as after a PUBLISH or a released lock. */
  readonly startupLeavesData?: boolean;
  /** It subscribes before its work. On standby, it could not answer the messages of a rival. */
  readonly subscribesFirst?: boolean;
  /** It creates or alters tables, so what it reads from the catalog depends on the other instance. */
  readonly changesSchema: boolean;
  /** The trigger returns only after the release, and does more than queue a task. */
  readonly triggerWaits: boolean;
  /** Its trigger does not wait, and it polls a server, where the trigger may leave a task for any instance. */
  readonly consumesQueue?: boolean;
  /** Set for a service with a trigger. */
  readonly background?: BackgroundTraffic | undefined;
  /** It sends a blocking read only when it has finished a task. */
  readonly blocksWhenIdle?: boolean;
  /** Set for a service without a trigger that releases no lock. */
  readonly routine?: Routine | undefined;
  /** Set for a service that works in ticks or tasks. */
  readonly cycle?: TickCycle | TaskCycle | undefined;
  /** Set for a worker, also if it is tested as a term. */
  readonly enqueueing?: Enqueueing | undefined;
  /** The tables and keys that only the start-up of a timer uses. A difference in them alone is inconclusive. */
  readonly startupData?: readonly string[] | undefined;
  /** Globs for the tables and keys of its queue. They are not compared. */
  readonly leftOut?: readonly string[] | undefined;
  /** The same for the columns, as `TABLE.COLUMN`, of a table that also has business data. */
  readonly queueColumns?: readonly string[] | undefined;
  /** Where that queue keeps its tasks. Those that remain are counted. */
  readonly backlog?: Backlog | undefined;
  /** How often its work has each request, by signature. */
  readonly requests: ReadonlyMap<string, number>;
  /** Set if B has its own command, environment or trigger. */
  readonly b?: TimingProfile;
}

export function profileFor(profile: TimingProfile, name: InstanceName): TimingProfile {
  return (name === 'B' ? profile.b : undefined) ?? profile;
}

/** A lock without an expiry may depend on the heartbeat of any key. */
function lockRenewalsIn(
  exchanges: readonly Exchange[],
  grants: readonly InstanceGrant[],
): readonly string[] {
  const keepsLock = ({ renewedRecords = [] }: Exchange): boolean =>
    grants.some((grant) => !expires(grant) || renewedRecords.includes(grant.record));
  return signaturesOf(exchanges, (one) => one.lockEffect === 'renew' && keepsLock(one));
}

/** @param grants in order @param all its requests, without those that belong to no tick or task */
export function profileOf(
  instance: Instance,
  grants: readonly InstanceGrant[],
  background?: BackgroundTraffic,
  all: readonly Exchange[] = instance.valve.trace.exchanges,
): TimingProfile {
  const isBackground = backgroundMatcher(all, background);
  const exchanges = all.filter((one) => one.lockEffect !== undefined || !isBackground(one));
  const work = exchanges.filter(({ ordinal }) => ordinal > 0);
  const { firstMs, acquiredMs } = beginningOf(instance, work, grants);
  const releasesMs = grants.flatMap(({ releasedBy }) => releasedBy?.arrivedMs ?? []);
  const releases = releasesMs.length > 0;
  const isEndless = goesOn(instance, grants);
  const novel = exchanges.filter(
    (one) => isNovel(one) && one.sentMs !== undefined && one.lockEffect !== 'renew',
  );
  const lastMs = Math.max(acquiredMs, ...releasesMs, ...novel.map(({ arrivedMs }) => arrivedMs));
  // Much later requests of a service are its timers. Its routine and `tailMs` allow for them.
  const settledMs = Math.max(acquiredMs, ...releasesMs) + idleMs;
  const endMs = isEndless || releases ? Math.min(lastMs, settledMs) : lastMs;
  const effectsMs = novel
    .filter(({ request }) => request.effect === 'write' || request.http !== undefined)
    .map(({ arrivedMs }) => arrivedMs);
  const isWorker = isQueued({ exchanges: all, hasNoAddress: instance.hasNoAddress }, background);
  const answeredMs = instance.triggered?.atMs ?? 0;
  const doneMs = Math.max(Math.min(...releasesMs), answeredMs);
  return {
    startupMs: acquiredMs - instance.startedMs,
    startupGapMs: longestGapMs(exchanges.filter(isNovel), acquiredMs),
    sectionMs: endMs - acquiredMs,
    workMs: endMs - firstMs,
    tailMs: Math.max(0, Math.max(...effectsMs, ...releasesMs) - doneMs),
    takesLock: grants.length > 0,
    ownerIsHostName: grants.some(isOwnedByHost) && isLooping(instance.process.testbed.file),
    ...lockUse(grants, effectsMs),
    renewals: signaturesOf(exchanges, ({ lockEffect }) => lockEffect === 'renew'),
    lockRenewals: lockRenewalsIn(exchanges, grants),
    claimsBeforeLock: claimsBeforeLock(work, grants),
    writesAtStartup: exchanges.some(
      (one) => one.arrivedMs < firstMs && one.request.effect === 'write' && !isSetup(one),
    ),
    subscribesFirst: instance.valve.trace.subscribesFirst,
    changesSchema: work.some(({ request }) => request.sql?.changesSchema),
    triggerWaits: !isWorker && answeredMs > (releases ? Math.max(...releasesMs) : lastMs),
    routine: isEndless ? routineOf(work, acquiredMs) : undefined,
    requests: new Map(work.map(({ signature, ordinal }) => [signature, ordinal])),
    background,
    blocksWhenIdle: blocksWhenIdle(all, background),
  };
}

function beginningOf(
  { startedMs }: Instance,
  [first]: readonly Exchange[],
  [grant]: readonly InstanceGrant[],
): Record<'firstMs' | 'acquiredMs', number> {
  const firstMs = first?.arrivedMs ?? startedMs;
  return { firstMs, acquiredMs: grant?.fromMs ?? firstMs };
}

function claimsBeforeLock(work: readonly Exchange[], [grant]: readonly InstanceGrant[]): boolean {
  const acquireMs = grant?.acquiredBy?.arrivedMs ?? 0;
  return work.some(
    ({ request, reply, repliedMs = Infinity }) =>
      request.blocking === true && reply?.effect === 'wrote' && repliedMs < acquireMs,
  );
}

function blocksWhenIdle(exchanges: readonly Exchange[], background?: BackgroundTraffic): boolean {
  if (background === undefined) return false;
  const isBackground = backgroundMatcher(exchanges, background);
  const taken = exchanges.findIndex((one) => takesTask(one, background));
  const next = exchanges.findIndex(({ request }, at) => at > taken && request.blocking === true);
  return (
    taken !== -1 &&
    next !== -1 &&
    exchanges.slice(next).every((one) => one.ordinal === 0 || isBackground(one))
  );
}

/** A request that must be sent again, as after NOSCRIPT, has only prepared the next attempt. */
function isSetup({ request, reply }: Exchange): boolean {
  return request.setup === true || request.transactional === true || reply?.status === 'resend';
}

/** Whether it is a service without a trigger that releases no lock. */
function goesOn({ program, triggered }: Instance, grants: readonly InstanceGrant[]): boolean {
  return !program.closed && triggered === undefined && grants.every((one) => !one.releasedBy);
}

function lockUse(
  grants: readonly InstanceGrant[],
  effectsMs: readonly number[],
): Pick<
  TimingProfile,
  'leaseMs' | 'ends' | 'inSession' | 'acquires' | 'releases' | 'keepsLock' | 'outlivesLease'
> {
  const leasesMs = grants.flatMap(({ leaseMs }) => leaseMs ?? []);
  const releases = [...new Set(grants.flatMap(({ releasedBy }) => releasedBy?.signature ?? []))];
  const outlivesLease = grants.some(
    ({ fromMs, leaseMs = Infinity, releasedBy, toMs }) =>
      toMs !== undefined &&
      releasedBy === undefined &&
      effectsMs.some((atMs) => atMs > fromMs + leaseMs),
  );
  return {
    leaseMs: leasesMs.length === 0 ? undefined : requestedLeaseMs(Math.max(...leasesMs)),
    ends: leasesMs.length === 0 ? endOf(grants) : undefined,
    acquires: [...new Set(grants.flatMap(({ acquiredBy }) => acquiredBy?.signature ?? []))],
    releases,
    inSession: grants.some(({ entry }) => entry.sessionId !== undefined),
    keepsLock: grants.length > 0 && releases.length === 0 && !outlivesLease,
    outlivesLease,
  };
}

function endOf(grants: readonly InstanceGrant[]): TimingProfile['ends'] {
  const expiries = grants.map(({ entry }) => entry.expiry);
  if (expiries.includes('server')) return 'unknown-lease';
  return expiries.includes('connection') ? 'with-session' : undefined;
}
