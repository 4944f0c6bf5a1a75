/** What the runs without a fault show that a test cannot cover. */
import { amount, listOf } from '../../base/domain/amount.ts';
import { stringToText } from '../../base/domain/text.ts';
import { unobservedNames } from '../file/dependencies.ts';
import type { AppFile } from '../file/read.ts';
import { canSetHostName, sharedHostNote } from '../instance/host-name.ts';
import type { TimingProfile } from '../instance/profile.ts';
import { formatDuration } from '../../base/domain/duration.ts';
import type { LockModel } from '../engine/lock-model.ts';
import type { TickCycle } from '../instance/cycle.ts';
import { maxOutwaitedLeaseMs, defaultTakeoverMs, tickWatchMs } from '../testbed/timing.ts';
import { unitTraitsOf } from '../unit/kinds.ts';
import { ignoreMatcher } from '../verdict/tables.ts';
import type { Exchange } from '../traffic/trace.ts';
import { effectOf } from '../traffic/transactions.ts';
import { noWorkForB, type TermReason } from './cycle-check.ts';
import type { Sequence } from './plain-runs.ts';
import type { WarmUp } from './warm-up.ts';
import type { Testbed } from '../testbed/testbed.ts';

/** @param periodic the names of the `at-most-once` invariants over periodic work */
export function* limitsOf(
  { file: { app, invariants, pair, dependencies }, direct: connections }: Testbed,
  a: WarmUp,
  both: readonly WarmUp[],
  periodic: readonly string[],
): Iterable<string> {
  if (invariants.length === 0)
    yield 'No business invariant is declared. Only the lock was checked.';
  yield* lockLimits(a, both);
  for (const name of periodic)
    yield `${name} checks periodic work, so it counts only identical requests as duplicates.`;
  yield* unproxiedLimits(connections);
  for (const name of unobservedNames(dependencies))
    yield `The dependency "${name}" was not observed. Its data is not compared, and its requests are not points, so a race on its data is not found.`;
  if (app.replicas === 1)
    yield 'In one process, B runs while A is delayed once. Orderings that also delay B were not tested.';
  if (app.b !== undefined && (pair === undefined || app.b.command !== undefined))
    yield 'Faults were injected only into instance A. To test the other version, swap app and app.b in the application file.';
  if (app.container !== undefined)
    yield 'Connections from the container that bypass the proxies cannot be detected.';
  yield* app.mode === 'service' ? serviceLimits(a.profile, app) : jobLimits(a);
}

/** @throws {Inconclusive} B never has work, and the lock is no claim that a queue could give it */
export function missingTask(
  { file }: Testbed,
  { profile }: LockModel,
  { second }: Sequence,
  { note: reason, needsTask }: Partial<TermReason> = {},
): string | undefined {
  const isWork = (one: Exchange): boolean =>
    one.lockEffect === 'acquire' ||
    (effectOf(one) === 'wrote' && profile.routine?.once.includes(one.signature) === true);
  const hasWorked = second.some(isWork);
  if (needsTask === true && reason !== undefined && !hasWorked) throw noWorkForB(reason);
  const isWorker = unitTraitsOf(file, profile).kind === 'term' && profile.releases.length > 0;
  if (!isWorker || second.some(({ lockEffect }) => lockEffect === 'acquire')) return undefined;
  const wait = formatDuration(file.app.takeover ?? defaultTakeoverMs);
  const remedy =
    file.app.enqueue === undefined
      ? 'set app.enqueue'
      : 'move it to Redis, or to a temporary database';
  return `B has no task of its own${reason === undefined ? '' : `, because ${reason}`}. After a fault, it waits up to ${wait} (app.takeover) for the queue to deliver the task of A again. If the queue does not do that, ${remedy}.`;
}

export function* unproxiedLimits(addresses: Iterable<string>): Iterable<string> {
  const direct = [...addresses].slice(0, 5).map(stringToText);
  if (direct.length > 0)
    yield `The program also connects to ${direct.join(', ')}, without a proxy. To inject faults at those requests, declare the server under "dependencies".`;
}

function* jobLimits({
  profile: { keepsLock, outwaitsLock, leaseMs },
  lockNames,
}: WarmUp): Iterable<string> {
  if (leaseMs === undefined || !(keepsLock || outwaitsLock)) return;
  const next = keepsLock
    ? 'It is assumed to run only once per lease'
    : 'The next job waits for the whole lease';
  yield `The job never releases ${lockNames.join(', ')}, so the faults around a release were not tested. ${next}.`;
}

function* lockLimits(a: WarmUp, both: readonly WarmUp[]): Iterable<string> {
  const tested = both.flatMap(({ lockNames }) => lockNames);
  const isLeftOut = ignoreMatcher(a.profile.leftOut ?? a.profile.startupData ?? []);
  const others = a.otherLockNames.filter((name) => !tested.includes(name) && !isLeftOut('', name));
  if (tested.length === 0)
    yield 'No lock was recognized, so leases and the ownership of locks were not checked.';
  else if (both.some(({ scope }) => scope.guessed))
    yield `${[...new Set(tested)].join(', ')} was used like a lock, but may be none, so its expiry and ownership were not checked. If it is the lock, set lock.name.`;
  if (a.profile.ownerIsHostName === true && !canSetHostName()) yield sharedHostNote;
  if (others.length > 0)
    yield `The program also uses ${others.join(', ')} like a lock, which was not tested. To test it instead, set lock.name.`;
}

function* serviceLimits(
  { routine, keepsLock, takesLock, cycle, leftOut = [] }: TimingProfile,
  { trigger, rounds, takeover, period }: AppFile['app'],
): Iterable<string> {
  if (leftOut.length > 0)
    yield `Not compared, because only the queue or the start-up uses them: ${listOf(leftOut)}.`;
  if (cycle?.kind === 'task' && !takesLock)
    yield `A worker was frozen for ${formatDuration(takeover ?? maxOutwaitedLeaseMs.implied)} (app.takeover), to let its queue deliver its task again. A later redelivery was not tested.`;
  if (cycle !== undefined) yield cycleLimit(cycle, rounds, period);
  else if (routine !== undefined) yield routineLimit(period);
  else if (keepsLock)
    yield 'The service did not release its lock within app.timeout. Later requests were not seen.';
  else if (trigger === undefined && takesLock)
    yield `fencepost stopped the service after ${amount(rounds, 'critical section')} (app.rounds).`;
}

function routineLimit(periodMs: number | undefined): string {
  const watch = periodMs === undefined ? 'app.timeout' : 'a lease, or three times app.period';
  return `The service released no lock within ${watch}. Each run ended once it had repeated the writes of that time, and later writes were not seen.`;
}

function cycleLimit(
  cycle: NonNullable<TimingProfile['cycle']>,
  rounds: number,
  periodMs?: number,
): string {
  if (cycle.kind === 'task')
    return `Each worker got one task, and both ran until nothing was pending in ${cycle.source}. No fault was injected into the start-up or the queue's own requests. Work that waits only in memory is not seen, and the task of a killed worker may return later than a trial lasts.`;
  const startup = cycle.startupCounts.size > 0 ? ' No fault was injected into its start-up.' : '';
  const row =
    cycle.lockRows === undefined
      ? ''
      : ' The row of the lock existed before each run, because a process creates it only once.';
  return `${tickLimit(cycle, rounds, periodMs)}${startup}${row}`;
}

function tickLimit({ plan }: TickCycle, rounds: number, watchMs = tickWatchMs): string {
  if (plan === undefined)
    return `fencepost stopped the service after ${amount(rounds, 'critical section')} (app.rounds). Work that later ticks would do was not tested.`;
  return plan.periodMs === undefined
    ? 'Each instance ran one whole tick. The next was too far away to wait for.'
    : `Each run ended when a whole tick changed nothing. If the service has another job, it was tested only if it ran within ${formatDuration(watchMs)} of the first.`;
}
