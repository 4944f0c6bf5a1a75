/**
 * Two triggers to one process. While the first is held, every new request belongs to the second.
 * Afterwards a proxy cannot tell them apart, so their order decides.
 */
import { connectionOf, type Exchange } from '../traffic/trace.ts';
import type { InstanceName } from '../../chaos/model/app-report.ts';
import { profileFor, type TimingProfile } from '../instance/profile.ts';
import { foreignWrite } from '../lock/foreign-write.ts';
import type { LockObservation } from '../record/observation.ts';
import type { TrialExecutor } from './trial-executor.ts';

export function separateActors(trial: TrialExecutor): void {
  if (!trial.sharesProcess) return;
  if (trial.completion.traits.isQueued) separateTasks(trial.exchanges, trial.baseline.profile);
  else separateTriggers(trial);
}

/** If B was still waiting when A resumed, its requests begin with the next acquire or A's answer. */
function separateTriggers(trial: TrialExecutor): void {
  const { valve, triggers } = trial.instance('A');
  const resumedMs = valve.hold?.toMs ?? Infinity;
  const answeredMs = (name: InstanceName): number => triggers.get(name)?.atMs ?? Infinity;
  if (answeredMs('B') < resumedMs) return;
  const { acquires } = profileFor(trial.baseline.profile, 'B');
  const later = valve.trace.exchanges.filter(({ arrivedMs }) => arrivedMs > resumedMs);
  const fromMs = Math.min(
    answeredMs('A'),
    later.find(({ lockEffect }) => lockEffect === 'acquire')?.arrivedMs ?? Infinity,
  );
  const firstAnswerMs = Math.min(answeredMs('A'), answeredMs('B'));
  for (const exchange of later) {
    const { arrivedMs, signature } = exchange;
    exchange.actor = arrivedMs >= fromMs || acquires.includes(signature) ? 'B' : 'A';
    exchange.actorUncertain = arrivedMs < firstAnswerMs;
  }
  followTransactions(valve.trace.exchanges, resumedMs);
}

/** Nothing marks the end of a task. The first task is taken to be ahead, and to send only its usual requests. */
function separateTasks(exchanges: readonly Exchange[], { requests }: TimingProfile): void {
  for (const exchange of exchanges.filter(({ ordinal }) => ordinal > 0)) {
    exchange.actor = exchange.ordinal <= (requests.get(exchange.signature) ?? 0) ? 'A' : 'B';
    exchange.actorUncertain = true;
  }
  followTransactions(exchanges, 0);
}

/** A transaction belongs to the trigger that began it. */
function followTransactions(exchanges: readonly Exchange[], fromMs: number): void {
  const previous = new Map<string, Exchange>();
  for (const exchange of exchanges) {
    const connection = connectionOf(exchange);
    const before = previous.get(connection);
    previous.set(connection, exchange);
    if (exchange.arrivedMs <= fromMs || before?.reply?.uncommitted !== true) continue;
    exchange.actor = before.actor;
    exchange.actorUncertain = before.actorUncertain === true;
  }
}

/**
 * The releases of A's lock while A's request was held, which the tracker attributes to the one process.
 * A worker may continue beside its held request, so its release is certainly B's only if A's own follows.
 */
export function secondTriggerReleases(trial: TrialExecutor): readonly LockObservation[] {
  if (!trial.sharesProcess) return [];
  const resumedMs = trial.instance('A').valve.hold?.toMs ?? Infinity;
  const { triggerWaits } = trial.baseline.profile;
  return trial.tracker.grantsToActor('A').flatMap(({ releasedBy: request, record }) => {
    if (request?.actor !== 'B' || request.arrivedMs > resumedMs) return [];
    const isCertain = triggerWaits || releasesInVain(trial, request, record);
    const lock = trial.testbed.store.nameOf(record);
    const write = { request, owner: 'A', lock, effect: 'release', hasEntry: false } as const;
    return { ...foreignWrite(write), bySecondTrigger: isCertain ? 'certain' : 'likely' };
  });
}

/**
 * Whether a release after `first` found `record` free. One that is sent under the lock may follow a
 * failed attempt, or end a nested hold.
 */
function releasesInVain(trial: TrialExecutor, first: Exchange, record: string): boolean {
  const grants = trial.tracker.grantsOf('A');
  const { profile } = trial.baseline;
  const releases = [...profile.releases, ...profileFor(profile, 'B').releases];
  const isHeldAt = (atMs: number): boolean =>
    grants.some(
      (one) => one.record === record && one.fromMs <= atMs && atMs < (one.toMs ?? Infinity),
    );
  return trial
    .instance('A')
    .valve.trace.exchanges.filter((one) => one.ordinal > 0 && releases.includes(one.signature))
    .filter((one) => !grants.some(({ releasedBy }) => releasedBy === one))
    .some(({ sentMs = 0 }) => sentMs > (first.sentMs ?? 0) && !isHeldAt(sentMs));
}
