/**
 * Polls the TTL of one grant and detects renewals. Each reading bounds the lease's deadline on the
 * local monotonic clock. A renewal is a reading that lies beyond the bounds of the earlier ones.
 */
import { formatDuration } from '../base/domain/duration.ts';
import { TargetError } from '../base/domain/errors.ts';
import { known, unknown, valueOf, type Known } from '../base/domain/known.ts';
import type { LeaseObservation, RenewalSample, ObservationWindow } from './model/lease.ts';
import { ObservationFailed, periodWords } from './model/liveness.ts';
import { deadlineMove, tighterReading, type TtlReading } from './model/renewal.ts';
import { sleep } from '../base/domain/waiting.ts';

/** The longest window that `auto` chooses. */
export const autoLimitMs = 20_000;

/** The window for a long lease. It can detect frequent renewals, but never a dead holder. */
const briefWindowMs = 5_000;

/** Most clients renew after a third of the lease. If that is out of reach, a long window is wasted. */
export function usefulWindowMs(ttlMs: number | undefined): number {
  return ttlMs === undefined || ttlMs / 3 > autoLimitMs
    ? briefWindowMs
    : Math.min(autoLimitMs, Math.max(0, ttlMs) + expiryMarginMs);
}

/** Covers a TTL that is rounded down and a server that removes expired leases periodically. */
export const expiryMarginMs = 2000;

/** See `Backend.sample`. */
export interface SampleRequest {
  readonly forMs: ObservationWindow;
  readonly signal: AbortSignal;
  readonly onProgress: ((elapsedMs: number, totalMs: number) => void) | undefined;
}

type Ending = Pick<RenewalSample, 'outcome' | 'note'>;

export interface LeaseReading extends Partial<Omit<LeaseObservation, 'atMs'>> {
  /** When the TTL was requested and received. Both default to the end of the read. */
  readonly sentMs?: number;
  readonly receivedMs?: number;
  /** The same owner rewrote its record, as a reentrant acquire does. */
  readonly rewritten?: boolean;
  /** Set when further polling is pointless. */
  readonly end: Ending | undefined;
}

export interface LeaseSource {
  /** What `inspect` read. */
  readonly inspected: { readonly ttlMs: number; readonly epoch: string | undefined };
  /** The server rounds a TTL down by up to this much. */
  readonly resolutionMs?: number;
  /** The stored value shows each renewal exactly, as `rewritten`, so TTLs are not compared. */
  readonly isRewrittenByRenewal?: true;
  /** A record can expire on a replica while it is still renewed on the primary. */
  readonly isReplica?: boolean;
  /** See `RenewalSample.mayBeFixedLease`. */
  readonly mayBeFixedLease?: true | undefined;
  readonly minWindowMs?: number;
  readonly minIntervalMs: number;
  /** See `RenewalSample.neededMs`. */
  neededMs(ttlMs: number): Known<number>;
  read(): Promise<LeaseReading>;
}

export const gone: Ending = { outcome: 'gone', note: 'the lock was released or expired' };
export const changedHands: Ending = {
  outcome: 'changed-hands',
  note: 'the lock was acquired again during the observation',
};

/** @throws {TargetError} the server stopped answering; an `ObservationFailed` after the first poll */
export async function sampleTtl(
  source: LeaseSource,
  { forMs, signal, onProgress }: SampleRequest,
): Promise<RenewalSample> {
  const readings = new Readings(source);
  const first = await source.read();
  readings.add(first);
  const startMs = performance.now();
  const neededMs = source.neededMs(first.ttlMs ?? 0);
  const autoMs = autoWindowMs(source, first.ttlMs, valueOf(neededMs));
  const totalMs = Math.max(source.minWindowMs ?? 0, windowLengthMs(forMs, autoMs));
  const intervalMs = Math.min(1000, Math.max(source.minIntervalMs, totalMs / 40));
  let windowMs = 0;
  for (;;) {
    onProgress?.(Math.min(windowMs, totalMs), totalMs);
    if (windowMs >= totalMs || readings.isDecided(forMs))
      return readings.result(windowMs, neededMs);
    await sleep(Math.min(intervalMs, totalMs - windowMs), signal);
    // Measured before the request: a slow reply must not count as observed silence.
    const sentAfterMs = performance.now() - startMs;
    try {
      readings.add(await source.read());
    } catch (error) {
      if (!(error instanceof TargetError)) throw error;
      readings.discard(`observation stopped early: ${error.message}`);
      throw new ObservationFailed(error, readings.result(windowMs, neededMs));
    }
    windowMs = sentAfterMs;
  }
}

export function windowLengthMs(window: ObservationWindow, autoMs: number): number {
  if (window === 'auto') return autoMs;
  if (typeof window === 'number') return window;
  return 'atMostMs' in window ? window.atMostMs : Math.max(autoMs, window.atLeastMs);
}

/**
 * With an unknown schedule, a renewal can come at any time, so the window includes the expiry.
 * On a replica it ends earlier, because an expiry there does not show that the lock is free.
 */
function autoWindowMs(
  { isReplica }: LeaseSource,
  ttlMs: number | undefined,
  neededMs = Infinity,
): number {
  if (neededMs <= autoLimitMs) return neededMs;
  const windowMs = usefulWindowMs(ttlMs);
  if (isReplica !== true || ttlMs === undefined) return windowMs;
  return Math.min(windowMs, Math.max(ttlMs / 2, ttlMs - 1000));
}

class Readings {
  readonly #source: LeaseSource;
  readonly #observations: LeaseObservation[] = [];
  #epoch: string | undefined;
  /** The reading since the last renewal that bounds the deadline best. */
  #baseline: TtlReading;
  #renewals = 0;
  /** The first reading after the last renewal. */
  #renewed: LeaseObservation | undefined;
  /** The least TTL that the holder left before a renewal. */
  #lowestTtlMs = Infinity;
  #lastRenewal: RenewalSample['lastRenewal'];
  #previousSentMs = performance.now();
  #end: Ending | undefined;

  constructor(source: LeaseSource) {
    const { inspected, resolutionMs } = source;
    const toMs = performance.now();
    this.#source = source;
    this.#epoch = inspected.epoch;
    this.#baseline = { fromMs: toMs, toMs, ttlMs: inspected.ttlMs, resolutionMs };
  }

  add(next: LeaseReading): void {
    const { ttlMs, incarnation, epoch, sentMs = performance.now(), receivedMs = sentMs } = next;
    // With an earlier time, the deadline would look too early, and a later read like a renewal.
    const observation = { atMs: receivedMs, ttlMs, incarnation, epoch };
    this.#observations.push(observation);
    this.#epoch ??= epoch;
    if (epoch !== this.#epoch) {
      this.discard(
        `the server restarted or the leader changed (${this.#epoch ?? '?'} → ${epoch ?? '?'}), so the TTLs before and after cannot be compared`,
      );
    } else if (next.end !== undefined) {
      this.#end = next.end;
    } else {
      this.#compare(observation, { ...next, sentMs, receivedMs });
    }
  }

  #compare(
    observation: LeaseObservation,
    next: LeaseReading & Record<'sentMs' | 'receivedMs', number>,
  ): void {
    const { ttlMs = 0, sentMs, receivedMs } = next;
    const { isRewrittenByRenewal, resolutionMs = 0 } = this.#source;
    const before = this.#baseline;
    const reading = { fromMs: sentMs, toMs: receivedMs, ttlMs, resolutionMs };
    const moved = !isRewrittenByRenewal && deadlineMove(before, reading).kind === 'renewed';
    const leftMs = before.toMs + before.ttlMs + resolutionMs - receivedMs;
    if (moved || next.rewritten === true) {
      this.#renewals += 1;
      // A holder that keeps its lock moves the deadline by the time between two of its renewals.
      const intervalMs = moved ? ttlMs - leftMs + 2 * resolutionMs : undefined;
      this.#lastRenewal = { afterMs: this.#previousSentMs, beforeMs: receivedMs, intervalMs };
      // A reentrant acquire also extends a lease that is never renewed.
      this.#renewed = next.rewritten === true ? undefined : observation;
      this.#lowestTtlMs = Math.min(this.#lowestTtlMs, leftMs);
      this.#baseline = reading;
    } else {
      this.#baseline = tighterReading(before, reading);
    }
    this.#previousSentMs = sentMs;
  }

  discard(note: string): void {
    this.#end = { outcome: 'discarded', note };
  }

  /** One renewal is enough, unless the caller chose the window. */
  isDecided(forMs: ObservationWindow): boolean {
    return this.#end !== undefined || (typeof forMs !== 'number' && this.#renewals > 0);
  }

  result(windowMs: number, neededMs: Known<number>): RenewalSample {
    const { outcome, note } = this.#ending(periodWords(windowMs));
    const counted = outcome !== 'discarded' && outcome !== 'not-applicable';
    const renewals = counted ? known(this.#renewals) : unknown(note);
    const sample = {
      windowMs,
      neededMs,
      observations: this.#observations,
      renewals,
      lastRenewal: this.#lastRenewal,
      outcome,
      note,
    };
    const stopped = this.#stoppedRenewing();
    if (stopped !== undefined) return { ...sample, ...stopped };
    return this.#source.mayBeFixedLease ? { ...sample, mayBeFixedLease: true } : sample;
  }

  /** The next renewal is overdue both by the library's schedule and by the holder's own. */
  #stoppedRenewing(): (Ending & Pick<RenewalSample, 'neededMs'>) | undefined {
    const [renewed, last] = [this.#renewed, this.#observations.at(-1)];
    if (this.#end !== undefined || renewed?.ttlMs === undefined || last?.ttlMs === undefined)
      return undefined;
    const neededMs = this.#source.neededMs(renewed.ttlMs);
    const silentMs = last.atMs - renewed.atMs;
    if (silentMs < (valueOf(neededMs) ?? Infinity) || last.ttlMs > this.#lowestTtlMs / 3)
      return undefined;
    const note = `the holder renewed the lease, and then stopped for ${formatDuration(silentMs)}`;
    return { outcome: 'not-renewed', neededMs, note };
  }

  #ending(period: string): Ending {
    const end = this.#end;
    // A renewal seen before an interruption remains evidence.
    if (this.#renewals > 0 && (end === undefined || end.outcome === 'discarded')) {
      const times = this.#renewals === 1 ? 'once' : `${this.#renewals} times`;
      const then = end === undefined ? '' : `; then ${end.note}`;
      return { outcome: 'renewed', note: `renewed ${times} ${period}${then}` };
    }
    const ttl = (at: number): string =>
      formatDuration(Math.max(0, this.#observations.at(at)?.ttlMs ?? 0));
    const change =
      ttl(0) === ttl(-1)
        ? `of ${ttl(0)} counted down`
        : `counted down from ${ttl(0)} to ${ttl(-1)}`;
    const note = `no renewal ${period} (the TTL ${change})`;
    return end ?? { outcome: 'not-renewed', note };
  }
}
