/**
 * Shifts a worker's wall clock. Its monotonic clock and timers are unaffected. For a Redis
 * server's clock, see `server-clock-jump`.
 */
import { z } from 'zod';
import { formatDuration, parseDuration } from '../../base/domain/duration.ts';
import { FencepostError } from '../../base/domain/errors.ts';
import type { Evidence } from '../../base/domain/evidence.ts';
import { durationShape } from '../../base/platform/files/shapes.ts';
import type { Received, WorkerHandle } from '../workers/worker.ts';
import type { Fault, FaultContext } from './fault.ts';
import { endOnce, type ActiveFault } from '../../chaos/server-faults/fault.ts';
import { untilTrue } from '../../base/platform/until-true.ts';
import { channelOf } from './participant.ts';

/**
 * Sets a worker's clock offset. Tests replace it to verify the evidence.
 * @param byMs 0 restores the clock
 */
export type ClockSetter = (worker: WorkerHandle, byMs: number) => void;

const byMessage: ClockSetter = (worker, byMs) => {
  worker.setClock(byMs);
};

const minMs = 500;
const maxMs = 365 * 24 * 3600 * 1000;
/** The allowed gap between a heartbeat's two timestamps. Any jump is several times larger. */
const toleranceMs = 100;
const pingWithinMs = 2000;

/**
 * @param setter replaces the default injector
 * @param withinMs how long to wait for evidence
 */
export function createClockJump(setter: ClockSetter = byMessage, withinMs = 5000): Fault {
  return {
    name: 'clock-jump',
    title: "shift a worker's wall clock without changing its monotonic clock",
    options: z.strictObject({
      by: durationShape
        .refine((by) => by >= minMs && by <= maxMs, 'use a duration from 500ms to 365 days')
        .transform(exactText),
      way: z.enum(['forward', 'back']),
    }),
    kind: 'lasting',
    undo: 'restore the clock; if fencepost crashes, kill the worker',
    capability: 'clock-jump',
    begin: (context) => beginJump(context, setter, withinMs),
  };
}

export const clockJump: Fault = createClockJump();

async function beginJump(
  context: FaultContext,
  setter: ClockSetter,
  withinMs: number,
): Promise<ActiveFault> {
  const worker = channelOf(context.worker);
  const { options, signal } = context;
  const byMs = parseDuration(String(options['by'])) * (options['way'] === 'back' ? -1 : 1);
  const clock = new WallClock(worker);
  try {
    await untilTrue(() => clock.latestMs !== undefined, withinMs, signal);
    const before = clock.evidence(context, 'was correct before', 0);
    await context.willDo(`clock of worker ${worker.id} shifted by ${byMs} ms`, {
      type: 'ends-with-run',
    });
    clock.forget();
    setter(worker, byMs);
    // A heartbeat that was in flight reports the old time.
    await untilTrue(() => clock.isOffBy(byMs), withinMs, signal);
    if (clock.isOffBy(byMs)) clock.forgetAllButLatest();
    const began = clock.evidence(context, `was shifted by ${byMs} ms`, byMs);
    const steady = await monotonicEvidence(context);
    clock.forget();
    const end = async (): Promise<readonly Evidence[]> => {
      await untilTrue(() => clock.latestMs !== undefined, withinMs, signal);
      const lasted = clock.evidence(context, `stayed shifted by ${byMs} ms`, byMs);
      setter(worker, 0);
      await untilTrue(() => clock.isOffBy(0), withinMs, signal);
      if (clock.isOffBy(0)) clock.forgetAllButLatest();
      const ended = clock.evidence(context, 'is correct again', 0);
      clock.close();
      return [lasted, ended, await monotonicEvidence(context)];
    };
    return { target: worker.id, evidence: [before, began, steady], end: endOnce(end) };
  } catch (error) {
    clock.close();
    throw error;
  }
}

/** Measures a worker's wall clock offset from its heartbeats, using the shared monotonic clock. */
class WallClock {
  #offsetsMs: number[] = [];
  readonly close: () => void;

  constructor(worker: WorkerHandle) {
    this.close = worker.onMessage(({ message }: Received) => {
      if (message.type !== 'heartbeat' || message.wallMs === undefined) return;
      const agoMs = Number(process.hrtime.bigint() - BigInt(message.atNs)) / 1e6;
      this.#offsetsMs.push(message.wallMs - (Date.now() - agoMs));
    });
  }

  get latestMs(): number | undefined {
    return this.#offsetsMs.at(-1);
  }

  isOffBy(byMs: number): boolean {
    return this.latestMs !== undefined && Math.abs(this.latestMs - byMs) <= toleranceMs;
  }

  forget(): void {
    this.#offsetsMs = [];
  }

  forgetAllButLatest(): void {
    this.#offsetsMs = this.#offsetsMs.slice(-1);
  }

  /** Every heartbeat since the last `forget` must show the offset `byMs`. */
  evidence({ worker, nowNs }: FaultContext, what: string, byMs: number): Evidence {
    const seen = this.#offsetsMs;
    const [min, max] = [Math.min(...seen), Math.max(...seen)];
    const fact =
      seen.length === 0
        ? 'no heartbeat reported its wall clock'
        : `wall clock off by ${min.toFixed(0)} to ${max.toFixed(0)} ms (heartbeats: ${seen.length})`;
    return {
      source: 'heartbeats',
      atNs: nowNs(),
      fact,
      proves: `the wall clock of worker ${worker.id} ${what}`,
      holds:
        seen.length > 0 && [min, max].every((offset) => Math.abs(offset - byMs) <= toleranceMs),
    };
  }
}

/** Uses a human-readable duration if it loses no precision. */
function exactText(byMs: number): string {
  const text = formatDuration(byMs);
  return parseDuration(text) === byMs ? text : `${byMs}ms`;
}

/** Returns undefined if the worker does not reply. */
async function queryClock(worker: WorkerHandle): Promise<boolean | undefined> {
  try {
    return await worker.checkClock(pingWithinMs);
  } catch (error) {
    if (error instanceof FencepostError && error.code === 'worker-silent') return undefined;
    throw error;
  }
}

async function monotonicEvidence({ worker, nowNs }: FaultContext): Promise<Evidence> {
  const shared = await queryClock(channelOf(worker));
  return {
    source: 'ping',
    atNs: nowNs(),
    fact:
      shared === undefined
        ? 'not answered'
        : shared
          ? 'replied with the same monotonic clock'
          : 'replied with a different monotonic clock',
    proves: `the monotonic clock of worker ${worker.id} did not jump`,
    holds: shared === true,
  };
}
