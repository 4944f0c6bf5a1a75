/**
 * Delays frames between a worker and its lock service in one or both directions, preserving their
 * order. Bytes queued in the proxy prove the direction. Probe latency proves the duration.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { z } from 'zod';
import { parseDuration } from '../../base/domain/duration.ts';
import type { Evidence } from '../../base/domain/evidence.ts';
import { waitShape } from '../../base/platform/files/shapes.ts';
import type { Direction, WorkerProxy } from '../../chaos/proxy/proxy.ts';
import { workerBytes } from '../workers/worker-proxies.ts';
import { aimedProxies, cannotAim, serversOption } from './aimed-servers.ts';
import type { Fault, FaultContext } from './fault.ts';
import { endOnce, type ActiveFault } from '../../chaos/server-faults/fault.ts';
import { openCanaryClient, type CanaryClient } from './canary-client.ts';
import { untilTrue } from '../../base/platform/until-true.ts';

/** Applies the delay to a proxy. Tests replace it to verify the evidence. */
export type Delayer = (proxy: WorkerProxy, direction: Direction, delayMs: number) => void;

const byProxy: Delayer = (proxy, direction, delayMs) => {
  proxy.delay(direction, delayMs);
};

const directions = ['to-server', 'to-worker'] as const;
const minMs = 50;
const maxMs = 60_000;
/** Node timers can fire slightly early. */
const earlyMs = 5;
const pollIntervalMs = 5;
const requestIntervalMs = 50;
const answerWithinMs = 2000;
/** The maximum number of sequential requests per probe, in any protocol. */
const maxRequests = 3;

/** How long to wait for evidence, in addition to the delay. */
export interface DelayTimeouts {
  readonly beginMs: number;
  readonly healMs: number;
}

const byDefault: DelayTimeouts = { beginMs: 2000, healMs: 10_000 };

/** @param delayer replaces the default injector */
export function createDelay(delayer: Delayer = byProxy, timeouts = byDefault): Fault {
  return {
    name: 'delay',
    title: 'delay traffic between a worker and the lock service, in one or both directions',
    options: z.strictObject({
      by: waitShape
        .refine((by) => by >= minMs && by <= maxMs, 'use a duration from 50ms to 60s')
        .transform((by) => `${by}ms`),
      way: z.enum([...directions, 'both']).optional(),
      ...serversOption,
    }),
    kind: 'lasting',
    needsProxies: true,
    unavailable: cannotAim,
    undo: 'remove the delay; if fencepost crashes, kill the worker',
    begin: (context) => beginDelay(context, delayer, timeouts),
  };
}

export const delay: Fault = createDelay();

async function beginDelay(
  context: FaultContext,
  delayer: Delayer,
  { beginMs, healMs }: DelayTimeouts,
): Promise<ActiveFault> {
  const { worker, options } = context;
  const service = aimedProxies(context);
  const late = directions.filter(
    (one) => (options['way'] ?? 'both') === 'both' || options['way'] === one,
  );
  const byMs = parseDuration(String(options['by']));
  const probe = await openCanaryClient(context, maxRequests * late.length * byMs + answerWithinMs);
  const lift = (): void => {
    for (const proxy of service) for (const direction of late) delayer(proxy, direction, 0);
  };
  const canary = new CanaryLoop(probe, service);
  const traffic = trackTraffic(context, late);
  try {
    await context.willDo(`traffic ${late.join(' and ')} of worker ${worker.id} delayed`, {
      type: 'ends-with-run',
    });
    for (const proxy of service) for (const direction of late) delayer(proxy, direction, byMs);
    canary.start();
    // Replies come only after requests have arrived.
    const waited = (): boolean => late.every((direction) => canary.waited(direction));
    await untilTrue(waited, late.length * byMs + beginMs, context.signal, pollIntervalMs);
  } catch (error) {
    lift();
    await canary.stop();
    await probe.close();
    throw error;
  }
  const end = async (): Promise<readonly Evidence[]> => {
    const waiting = [...canary.waitingEvidence(context, late), traffic()];
    const answered = [...canary.tookMs];
    lift();
    await canary.stop();
    // A probe that was still in flight may have been delayed in only one direction.
    const slow =
      answered.length > 0
        ? slowEvidence(context, answered, late.length * byMs)
        : slowEvidence(context, canary.tookMs, byMs);
    const healed = await healedEvidence(context, probe, byMs, healMs);
    await probe.close();
    return [...waiting, slow, healed];
  };
  const evidence = canary.waitingEvidence(context, late);
  return { target: worker.id, evidence, end: endOnce(end) };
}

/** Counts from now. The probe shows that the proxy delays; this shows that the worker was affected. */
function trackTraffic(context: FaultContext, delayed: readonly Direction[]): () => Evidence {
  const { worker, nowNs } = context;
  const total = (): number =>
    delayed.reduce((sum, direction) => sum + workerBytes(aimedProxies(context), direction), 0);
  const before = total();
  return () => ({
    source: `proxies of ${worker.id}`,
    atNs: nowNs(),
    fact: `${total() - before} bytes were delayed on the worker's own connections`,
    proves: `the delay affected worker ${worker.id}`,
    holds: total() > before,
  });
}

/** Sends probes in sequence and samples the bytes queued in the proxies. */
class CanaryLoop {
  readonly #probe: CanaryClient;
  readonly #proxies: readonly WorkerProxy[];
  readonly #waitedBytes: Record<Direction, number> = { 'to-server': 0, 'to-worker': 0 };
  /** Bytes of closed connections, which stay counted as queued. */
  readonly #lost: Readonly<Record<Direction, number>>;
  readonly #took: number[] = [];
  #stopped = false;
  #canary: Promise<void> = Promise.resolve();
  #polling: Promise<void> = Promise.resolve();

  constructor(probe: CanaryClient, proxies: readonly WorkerProxy[]) {
    this.#probe = probe;
    this.#proxies = proxies;
    this.#lost = {
      'to-server': this.#waiting('to-server'),
      'to-worker': this.#waiting('to-worker'),
    };
  }

  /** The latency of each answered probe. */
  get tookMs(): readonly number[] {
    return this.#took;
  }

  waited(direction: Direction): boolean {
    return this.#waitedBytes[direction] > 0;
  }

  start(): void {
    this.#canary = this.#queryOn();
    this.#polling = this.#pollLoop();
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    await this.#canary;
    await this.#polling;
  }

  waitingEvidence({ nowNs }: FaultContext, late: readonly Direction[]): readonly Evidence[] {
    return directions.map((direction) => {
      const bytes = this.#waitedBytes[direction];
      const isLate = late.includes(direction);
      return {
        source: 'counters of the proxies',
        atNs: nowNs(),
        fact: `${direction}: ${bytes === 0 ? 'no delayed data was observed' : `${bytes} bytes delayed`}`,
        proves: isLate ? `traffic ${direction} is delayed` : `traffic ${direction} is not delayed`,
        holds: bytes > 0 === isLate,
      };
    });
  }

  async #queryOn(): Promise<void> {
    while (!this.#stopped) {
      const requestedAt = performance.now();
      if (await this.#probe.request()) this.#took.push(performance.now() - requestedAt);
      await sleep(requestIntervalMs);
    }
  }

  /** Counts only bytes seen in two consecutive polls, to ignore partially received frames. */
  async #pollLoop(): Promise<void> {
    const before = { ...this.#lost };
    while (!this.#stopped) {
      for (const direction of directions) {
        const now = this.#waiting(direction);
        const bytes = Math.min(before[direction], now) - this.#lost[direction];
        this.#waitedBytes[direction] = Math.max(this.#waitedBytes[direction], bytes);
        before[direction] = now;
      }
      await sleep(pollIntervalMs);
    }
  }

  #waiting(direction: Direction): number {
    return this.#proxies.reduce((sum, proxy) => {
      const { bytesIn, bytesForwarded, bytesDropped } = proxy.counters(direction);
      return sum + bytesIn - bytesForwarded - bytesDropped;
    }, 0);
  }
}

function slowEvidence(
  { worker, nowNs }: FaultContext,
  tookMs: readonly number[],
  minTookMs: number,
): Evidence {
  const fastestMs = Math.min(...tookMs);
  const reported =
    tookMs.length === 0
      ? 'no probe was answered'
      : `each of ${tookMs.length} probes took ${fastestMs.toFixed(0)} ms or more`;
  return {
    source: `probe through the proxies of ${worker.id}`,
    atNs: nowNs(),
    fact: reported,
    proves: `a round trip takes ${minTookMs} ms longer`,
    holds: tookMs.length > 0 && fastestMs >= minTookMs - earlyMs,
  };
}

async function healedEvidence(
  { worker, nowNs }: FaultContext,
  probe: CanaryClient,
  byMs: number,
  withinMs: number,
): Promise<Evidence> {
  const deadline = performance.now() + withinMs;
  const request = async (): Promise<number | undefined> => {
    const requestedAt = performance.now();
    return (await probe.request()) ? performance.now() - requestedAt : undefined;
  };
  let tookMs = await request();
  while (!isQuick(tookMs, byMs) && performance.now() < deadline) tookMs = await request();
  return {
    source: `probe through the proxies of ${worker.id}`,
    atNs: nowNs(),
    fact: tookMs === undefined ? 'no answer' : `a probe took ${tookMs.toFixed(0)} ms afterwards`,
    proves: 'the delay was undone',
    holds: isQuick(tookMs, byMs),
  };
}

/** Timers can fire early, so a wide margin separates delayed replies from normal ones. */
function isQuick(tookMs: number | undefined, byMs: number): boolean {
  return tookMs !== undefined && tookMs < byMs / 2;
}
