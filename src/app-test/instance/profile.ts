/** How a program behaves without a fault. Trials use it to tell when an instance has finished. */
import type { Grant } from '../lock/tracker.ts';
import type { Instance } from './instance.ts';
import { isNovel, type Exchange } from './trace.ts';

export interface Profile {
  /** From the start of the process to the first grant. */
  readonly startupMs: number;
  /** From the first grant to the end of the work under the lock. */
  readonly sectionMs: number;
  /** From the first release to the last request that may have an effect. */
  readonly tailMs: number;
  readonly leaseMs: number | undefined;
  /** Request signatures. `releases` is empty if the program keeps the lock. */
  readonly acquires: readonly string[];
  readonly releases: readonly string[];
  /** The trigger returns only after the release. */
  readonly triggerWaits: boolean;
  /** For a service that loops while it keeps the lock: the signature that begins an iteration. */
  readonly loopStart: string | undefined;
  /** Set if B has its own command or environment. */
  readonly b?: Profile;
}

/** @param grants at least one, in order */
export function profileOf(instance: Instance, grants: readonly Grant[]): Profile {
  const { exchanges } = instance.gate.trace;
  const acquiredMs = Math.min(...grants.map(({ fromMs }) => fromMs));
  const releasesMs = grants.flatMap(({ releasedBy }) => releasedBy?.arrivedMs ?? []);
  const novel = exchanges.filter(
    (one) => isNovel(one) && one.sentMs !== undefined && one.lockEffect !== 'renew',
  );
  const lastMs = Math.max(acquiredMs, ...releasesMs, ...novel.map(({ arrivedMs }) => arrivedMs));
  const effectsMs = novel
    .filter(({ request }) => request.effect === 'write' || request.http !== undefined)
    .map(({ arrivedMs }) => arrivedMs);
  const leasesMs = grants.flatMap(({ leaseMs }) => leaseMs ?? []);
  const keepsLock = releasesMs.length === 0;
  return {
    startupMs: acquiredMs - instance.startedMs,
    sectionMs: lastMs - acquiredMs,
    tailMs: Math.max(0, Math.max(...effectsMs, ...releasesMs) - Math.min(...releasesMs)),
    // The TTL is read a moment after it was set.
    leaseMs: leasesMs.length === 0 ? undefined : Math.ceil(Math.max(...leasesMs) / 100) * 100,
    acquires: [...new Set(grants.flatMap(({ acquiredBy }) => acquiredBy?.signature ?? []))],
    releases: [...new Set(grants.flatMap(({ releasedBy }) => releasedBy?.signature ?? []))],
    triggerWaits: (instance.triggered?.atMs ?? 0) > (keepsLock ? lastMs : Math.max(...releasesMs)),
    loopStart:
      keepsLock && instance.program.ended === undefined ? findLoopStart(exchanges) : undefined,
  };
}

/** The first request that repeats as often as the first repeated write. */
function findLoopStart(exchanges: readonly Exchange[]): string | undefined {
  const work = exchanges.filter(
    ({ occurrence, lockEffect }) => occurrence > 0 && lockEffect !== 'renew',
  );
  const counts = new Map(work.map(({ signature, occurrence }) => [signature, occurrence]));
  const countOf = ({ signature }: Exchange): number => counts.get(signature) ?? 0;
  const write = work.find((one) => one.request.effect === 'write' && countOf(one) > 2);
  if (write === undefined) return undefined;
  return work.find((one) => Math.abs(countOf(one) - countOf(write)) <= 1)?.signature;
}
