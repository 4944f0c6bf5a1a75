/** Recognizes a service that takes its lock on a timer, from the requests of its first run. */
import type { TickCycle } from '../instance/cycle.ts';
import type { InstanceGrant } from '../lock/grant.ts';
import { drainMs, idleMs } from '../testbed/timing.ts';
import { countsOf, longestGapMs, signaturesOf, type Exchange } from '../traffic/trace.ts';
import { isDataWrite, isTransactionControl } from '../traffic/transactions.ts';
import type { WarmUp } from './warm-up.ts';

/** The requests of a first run, split at its first critical section. */
interface Phases {
  readonly before: readonly Exchange[];
  readonly acquire: Exchange;
  readonly release: Exchange;
  readonly after: readonly Exchange[];
  /** The acquire of the next round, which was parked. */
  readonly next: Exchange | undefined;
}

export interface FoundTick {
  readonly cycle: TickCycle;
  readonly startup: readonly Exchange[];
  /** It began its tick at once, and no second one followed. Its schedule may have been due by chance. */
  readonly isDoubtful: boolean;
}

/** @returns undefined if the lock may be a queue's claim on a job */
export function findTick(first: WarmUp): FoundTick | undefined {
  const { instance, grants, scope, profile, sleptMs } = first;
  const phases = phasesOf(instance.gate.trace.exchanges, grants, instance.gate.parked);
  if (phases === undefined || scope.undeclared === true || profile.claimsBeforeLock === true)
    return undefined;
  const { before, acquire, release, after, next } = phases;
  if (acquire.tableUse?.business === true) return undefined;
  const isScheduled = sleptMs >= idleMs;
  const head = before.slice(headIndex(phases, isScheduled));
  const inHead = new Set(signaturesOf(head, () => true));
  const polls = after.filter(({ signature }) => inHead.has(signature));
  // A write that recurs without leading to the lock has found no further job.
  if (next === undefined && polls.some(isDataWrite)) return undefined;
  const tail = after.filter(({ signature }) => !inHead.has(signature));
  const startup = before.filter((one) => !head.includes(one));
  const sharesChannel = tail.some(({ channel }) => channel === acquire.channel);
  const gapMs = Math.max(
    longestGapMs(head, acquire.arrivedMs),
    longestGapMs([release, ...tail], tail.at(-1)?.arrivedMs ?? 0),
  );
  const following = polls.find((one) => !isTransactionControl(one)) ?? next;
  const restMs = (following?.arrivedMs ?? Infinity) - (tail.at(-1) ?? release).arrivedMs;
  return {
    startup,
    isDoubtful: following === undefined && !isScheduled,
    cycle: {
      kind: 'tick',
      opener: (head.find((one) => !isTransactionControl(one)) ?? acquire).signature,
      startupCounts: countsOf(before.slice(0, openerIndex(before, head))),
      isScheduled: isScheduled && following === undefined,
      sharesChannel,
      longestGapMs: gapMs,
      replies: { acquire: acquire.reply?.text, release: release.reply?.text },
      restartReason: sharesChannel
        ? 'its next tick could hold up other requests to the lock service.'
        : whyNotKept(restMs - 2 * gapMs, phases),
    },
  };
}

function phasesOf(
  exchanges: readonly Exchange[],
  grants: readonly InstanceGrant[],
  next: Exchange | undefined,
): Phases | undefined {
  const [acquire, release] = [grants[0]?.acquiredBy, grants.at(-1)?.releasedBy];
  if (acquire === undefined || release === undefined) return undefined;
  const work = exchanges.filter(({ ordinal }) => ordinal > 0);
  const releasedMs = grants.at(-1)?.toMs ?? 0;
  return {
    ...{ acquire, release, next },
    before: work.filter(({ arrivedMs }) => arrivedMs < acquire.arrivedMs),
    after: work.filter((one) => one.arrivedMs > releasedMs && one.lockEffect === undefined),
  };
}

/**
 * Where the first tick begins. A second tick shows that with the first request that it repeats. Without
 * one, the tick follows a long sleep, or else all requests count as part of it.
 */
function headIndex({ before, acquire, after, next }: Phases, isScheduled: boolean): number {
  const later = new Set(signaturesOf(after, (one) => !isTransactionControl(one)));
  const repeated = before.findIndex(({ signature }) => later.has(signature));
  if (repeated !== -1) return repeated;
  if (next !== undefined) return before.length;
  const beforeSleep = before.findLastIndex(
    ({ arrivedMs }, at) => (before[at + 1] ?? acquire).arrivedMs - arrivedMs >= idleMs,
  );
  return isScheduled ? beforeSleep + 1 : 0;
}

/** A BEGIN before the opener counts as start-up, because it is sent before the tick can be recognized. */
function openerIndex(before: readonly Exchange[], head: readonly Exchange[]): number {
  const opener = head.find((one) => !isTransactionControl(one));
  return opener === undefined ? before.length : before.indexOf(opener);
}

/** @param restMs the silence between two ticks, beyond what occurs within one */
function whyNotKept(restMs: number, { acquire, next }: Phases): string | undefined {
  if (restMs === Infinity) return 'a new process begins its tick as soon as a kept one would.';
  const isSameLock = String(next?.request.records) === String(acquire.request.records);
  return restMs < 2 * drainMs || (next !== undefined && !isSameLock)
    ? 'it does not rest between two critical sections.'
    : undefined;
}
