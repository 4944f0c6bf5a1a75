/** Recognizes a service that takes its lock on a timer, from the requests of its first run. */
import type { TickCycle } from '../instance/cycle.ts';
import type { InstanceGrant } from '../lock/grant.ts';
import { writtenBy } from '../engine/incidental-writes.ts';
import { drainMs, idleMs } from '../testbed/timing.ts';
import {
  isDataWrite,
  countsOf,
  longestGapMs,
  signaturesOf,
  type Exchange,
} from '../traffic/trace.ts';
import { isTransactionControl } from '../traffic/transactions.ts';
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

/** A run up to the beginning of its second tick. */
export interface FirstTick {
  readonly exchanges: readonly Exchange[];
  readonly grants: readonly InstanceGrant[];
  readonly next: Exchange | undefined;
}

/** @returns undefined if the lock may be a queue's claim on a job */
export function findTick(first: WarmUp, tick?: FirstTick): FoundTick | undefined {
  const {
    instance: { valve },
    grants,
    sleptMs,
  } = first;
  const phases = phasesOf(tick ?? { exchanges: valve.trace.exchanges, grants, next: valve.parked });
  if (phases === undefined || mayClaimJob(first, phases)) return undefined;
  const { before, acquire, release, after, next } = phases;
  const hasSlept = sleptMs >= idleMs;
  const head = before.slice(headIndex(phases, hasSlept));
  const inHead = new Set(signaturesOf(head, () => true));
  const polls = after.filter(({ signature }) => inHead.has(signature));
  // A write that recurs without leading to the lock has found no further job.
  if (next === undefined && polls.some(isDataWrite)) return undefined;
  const tail = after.filter(
    ({ signature, request }) => !inHead.has(signature) && request.sql?.control !== 'begin',
  );
  const opener = head.find((one) => !isTransactionControl(one)) ?? acquire;
  const following = polls.find((one) => !isTransactionControl(one)) ?? next;
  return {
    startup: before.filter((one) => !head.includes(one)),
    isDoubtful: following === undefined && !hasSlept,
    cycle: {
      kind: 'tick',
      opener: opener.signature,
      // A BEGIN before the opener counts too, because it is sent before the tick can be recognized.
      startupCounts: countsOf(before.filter(({ arrivedMs }) => arrivedMs < opener.arrivedMs)),
      isScheduled: following === undefined && hasSlept,
      replies: { acquire: acquire.reply?.text, release: release.reply?.text },
      written: writtenBy(valve.trace.exchanges),
      incidental: new Map(),
      untestedLocks: new Set(),
      ...restOf(phases, { head, tail }, following),
    },
  };
}

function mayClaimJob({ scope, profile }: WarmUp, { acquire }: Phases): boolean {
  const waitsForItem = scope.guessed === true && acquire.request.blocking;
  return [
    scope.undeclared,
    profile.claimsBeforeLock,
    acquire.tableUse?.business,
    waitsForItem,
  ].includes(true);
}

/** Whether the service rests between two ticks, so that its process can be kept. @param following the first request of the next tick */
function restOf(
  { acquire, release, next }: Phases,
  { head, tail }: Readonly<Record<'head' | 'tail', readonly Exchange[]>>,
  following: Exchange | undefined,
): Pick<TickCycle, 'sharesChannel' | 'longestGapMs' | 'restartReason'> {
  const endMs = (tail.at(-1) ?? release).arrivedMs;
  const gapMs = Math.max(
    longestGapMs(head, acquire.arrivedMs),
    longestGapMs([release, ...tail], endMs),
  );
  const sharesChannel = tail.some(({ channel }) => channel === acquire.channel);
  const facts = { sharesChannel, longestGapMs: gapMs };
  if (sharesChannel)
    return {
      ...facts,
      restartReason: 'its next tick could hold up other requests to the lock service.',
    };
  if (following === undefined)
    return {
      ...facts,
      restartReason: 'a new process begins its tick as soon as a kept one would.',
    };
  const isSameLock = String((next ?? acquire).request.records) === String(acquire.request.records);
  const rests = isSameLock && following.arrivedMs - endMs >= 2 * (drainMs + gapMs);
  return rests
    ? facts
    : { ...facts, restartReason: 'it does not rest between two critical sections.' };
}

function phasesOf({ exchanges, grants, next }: FirstTick): Phases | undefined {
  const [acquire, release] = [grants[0]?.acquiredBy, grants.at(-1)?.releasedBy];
  if (acquire === undefined || release === undefined) return undefined;
  const work = exchanges.filter(({ ordinal }) => ordinal > 0);
  const releasedMs = grants.at(-1)?.toMs ?? 0;
  return {
    acquire,
    release,
    next,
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
