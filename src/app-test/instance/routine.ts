/** What a service does again and again while it keeps its lock, or takes none. */
import { drainMs } from '../testbed/timing.ts';
import { longestGapMs, type Exchange, type Trace, signaturesOf } from '../traffic/trace.ts';

export interface Routine {
  /** The signatures of its writes, renewals included: those sent once, and those that recur. */
  readonly once: readonly string[];
  readonly recurring: readonly string[];
  /** The reads that a timer repeats after the last write of the work, as in a check of the leadership. */
  readonly polls: readonly string[];
  /** The longest time that it takes to send them all, or between two of a kind. */
  readonly periodMs: number;
  /** The longest time for which any one of its requests, also a read, was awaited. */
  readonly rarestMs: number;
  /** The longest time between two of its requests, or after the last. */
  readonly gapMs: number;
  /** The requests before which it can be stopped without splitting a group of writes. */
  readonly boundaries: readonly string[];
}

/** @param work the requests of a run without a fault @param fromMs when it took its lock */
export function routineOf(work: readonly Exchange[], fromMs: number): Routine {
  const sent = work.filter(({ sentMs, arrivedMs }) => sentMs !== undefined && arrivedMs >= fromMs);
  const timesMs = new Map<string, number[]>();
  for (const { signature, arrivedMs } of sent)
    timesMs.set(signature, [...(timesMs.get(signature) ?? []).slice(0, 2), arrivedMs]);
  const writes = signaturesOf(sent, hasEffect);
  // A write recurs if it was still being sent in the second half of the run.
  const middleMs = (fromMs + (sent.at(-1)?.arrivedMs ?? fromMs)) / 2;
  const recurs = (signature: string): boolean => {
    const [, ...later] = timesMs.get(signature) ?? [];
    return later.some((atMs) => atMs > middleMs);
  };
  const waitsMs = writes.flatMap((signature) => {
    const [firstMs = fromMs, secondMs = firstMs] = timesMs.get(signature) ?? [];
    return [firstMs - fromMs, recurs(signature) ? secondMs - firstMs : 0];
  });
  const recurring = writes.filter(recurs);
  const lastWrite = sent.findLast((one) => hasEffect(one) && one.lockEffect !== 'renew');
  const isPoll = (signature: string): boolean => {
    const [firstMs = fromMs, secondMs = firstMs] = timesMs.get(signature) ?? [];
    return secondMs - firstMs > drainMs && secondMs > (lastWrite?.arrivedMs ?? fromMs);
  };
  const reads = signaturesOf(sent, (one) => one.request.effect === 'read' && !hasEffect(one));
  return {
    once: writes.filter((signature) => !recurs(signature)),
    recurring,
    polls: reads.filter((signature) => recurs(signature) && isPoll(signature)),
    periodMs: Math.max(0, ...waitsMs),
    rarestMs: rarestMs(sent, fromMs),
    gapMs: longestGapMs(sent, performance.now()),
    boundaries: boundariesOf(sent, recurring),
  };
}

/**
 * Whether a run has sent every write, and each recurring one since it started or resumed.
 * @param others those of instances that share the work, so that a single write is sent by any of them
 */
export function hasCovered(
  { once, recurring }: Routine,
  trace: Trace,
  others: readonly Trace[] = [],
): boolean {
  return (
    once.every((signature) => [trace, ...others].some((one) => one.hasSent(signature))) &&
    recurring.every((signature) => trace.repetitions([signature]) > 0)
  );
}

function rarestMs(sent: readonly Exchange[], fromMs: number): number {
  const lastsMs = new Map<string, number>();
  let longestMs = 0;
  for (const { signature, arrivedMs } of sent) {
    longestMs = Math.max(longestMs, arrivedMs - (lastsMs.get(signature) ?? fromMs));
    lastsMs.set(signature, arrivedMs);
  }
  return longestMs;
}

function hasEffect({ request }: Exchange): boolean {
  return (request.effect === 'write' && !request.transactional) || request.http !== undefined;
}

/** Requests that are sent equally often belong together, and the first of them begins the group. */
function boundariesOf(sent: readonly Exchange[], recurring: readonly string[]): readonly string[] {
  const renewals = sent.flatMap((one) => (one.lockEffect === 'renew' ? one.signature : []));
  const counts = new Map<string, number>();
  for (const { signature } of sent)
    if (!renewals.includes(signature)) counts.set(signature, (counts.get(signature) ?? 0) + 1);
  const groups = recurring.flatMap((one) => counts.get(one) ?? []).filter((count) => count > 2);
  const isNested = (count: number): boolean =>
    groups.some((outer) => {
      const times = Math.round(count / outer);
      return times > 1 && Math.abs(count - times * outer) <= times;
    });
  const firstOf = (count: number): string | undefined =>
    [...counts].find(([, other]) => Math.abs(other - count) <= 1)?.[0];
  return [...new Set(groups.flatMap((count) => (isNested(count) ? [] : (firstOf(count) ?? []))))];
}
