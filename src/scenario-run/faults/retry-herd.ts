/**
 * Starts many clients that retry the lock without backoff, as after an outage. Each client stops
 * after one grant, which is recorded in the history.
 */
import { randomBytes } from 'node:crypto';
import { setMaxListeners } from 'node:events';
import { setTimeout as delay } from 'node:timers/promises';
import { z } from 'zod';
import type { Evidence } from '../../base/domain/evidence.ts';
import { parseDuration } from '../../base/domain/duration.ts';
import { stringToText } from '../../base/domain/text.ts';
import { durationShape } from '../../base/platform/files/shapes.ts';
import type { AcquireRequest, LockClient } from '../../chaos/protocol/protocol.ts';
import { requestTimeoutMs } from '../../chaos/protocol/timing.ts';
import { workerMutationOf } from '../workers/worker-mutations.ts';
import type { Fault, FaultContext } from './fault.ts';
import { endOnce, type ActiveFault, declaredFault } from '../../chaos/server-faults/fault.ts';
import { untilTrue } from '../../base/platform/until-true.ts';

/** The outcome of one acquire attempt. */
type Answer = 'refused' | 'granted' | 'unknown';

/** The retry loop of one client. Tests replace it to verify the evidence. */
type Insister = (
  tryOnce: () => Promise<Answer>,
  stopped: AbortSignal,
  pauseMs: () => number,
) => Promise<void>;

/** The retry interval of a client. It is long enough for one machine to run all clients. */
const everyMs = 10;
/** The fixed retry interval when every attempt is recorded in the history. */
const noJitterMs = 20;

const again: Insister = async (tryOnce, stopped, pauseMs) => {
  while (!stopped.aborted && (await tryOnce()) !== 'granted') {
    await delay(pauseMs(), undefined, { signal: stopped }).catch(() => undefined);
  }
};

function pauseMsOf({ options, mutation }: FaultContext): number {
  const { jitter } = options;
  if (jitter === undefined) return everyMs;
  const none = workerMutationOf(mutation ?? null) === 'retries-without-jitter';
  return none ? noJitterMs : Math.random() * parseDuration(String(jitter));
}

const usualClients = 12;
/**
 * The minimum combined retry rate, which exceeds that of one client with backoff. For a slow
 * service, half of the achievable rate is enough.
 */
const minPerSecond = 20;
const leaseMs = 10_000;
const withinMsByDefault = 5000;

/**
 * @param insist replaces the default injector
 * @param withinMs how long to wait for the clients to start and to stop
 */
export function createRetryHerd(insist = again, withinMs = withinMsByDefault): Fault {
  return {
    ...declaredFault('retry-herd'),
    title: 'make many clients retry the lock without backoff',
    unavailable: ({ protocol }) =>
      protocol.excludes === false
        ? 'this fault requires a lock that can refuse an acquire'
        : undefined,
    options: z.strictObject({
      clients: z.int().min(2).max(50).optional(),
      jitter: durationShape
        .refine((jitter) => jitter >= 100 && jitter <= 60_000, 'use a duration from 100ms to 60s')
        .transform((jitter) => `${jitter}ms`)
        .optional(),
    }),
    undo: 'stop the clients and release their locks; if fencepost crashes, they exit with it',
    begin: (context) => beginHerd(context, insist, withinMs),
  };
}

export const retryHerd: Fault = createRetryHerd();

async function beginHerd(
  context: FaultContext,
  insist: Insister,
  withinMs: number,
): Promise<ActiveFault> {
  const { options, signal, worker } = context;
  const size = Number(options['clients'] ?? usualClients);
  await context.willDo(`${size} clients retry for the lock`, { type: 'ends-with-run' });
  const herd = new Herd(await openAll(context, size), context);
  const beganMs = performance.now();
  herd.start(insist);
  try {
    await untilTrue(() => herd.answers >= size, withinMs, signal);
  } catch (error) {
    await herd.stop(withinMs);
    throw error;
  }
  const end = async (): Promise<readonly Evidence[]> => {
    const before = herd.answers;
    const keepsRetrying = (): boolean => herd.answers > before || herd.tally.granted === size;
    const lasted = await untilTrue(keepsRetrying, withinMs, signal);
    const seconds = (performance.now() - beganMs) / 1000;
    const left = await herd.stop(withinMs);
    return [triesEvidence(herd, seconds, lasted, context), goneEvidence(left, context)];
  };
  return { target: worker.id, evidence: [], end: endOnce(end) };
}

/** Runs the clients and counts the service's replies, independently of the retry loop. */
class Herd {
  readonly tally: Record<Answer, number> = { refused: 0, granted: 0, unknown: 0 };
  readonly size: number;
  readonly #clients: readonly LockClient[];
  readonly #context: FaultContext;
  readonly #stopped = new AbortController();
  readonly #over = new AbortController();
  #members: readonly Promise<void>[] = [];
  #there = 0;
  #answeringMs = 0;

  constructor(clients: readonly LockClient[], context: FaultContext) {
    this.#clients = clients;
    this.#context = context;
    this.size = clients.length;
    // Every sleeping client listens to this signal.
    setMaxListeners(0, this.#stopped.signal);
  }

  get answers(): number {
    return this.tally.refused + this.tally.granted;
  }

  /** The attempts per second if every client retried at the minimum interval. */
  get possiblePerSecond(): number {
    const tries = this.answers + this.tally.unknown;
    return (1000 * this.size) / (everyMs + this.#answeringMs / Math.max(1, tries));
  }

  start(insist: Insister): void {
    this.#members = this.#clients.map(async (client, index) => {
      const id = `${this.#context.worker.id}-herd-${index + 1}`;
      let attempt = 0;
      const tryAgain = async (): Promise<Answer> => {
        this.#over.signal.throwIfAborted();
        const requestedMs = performance.now();
        const answer = await tryOnce(client, id, (attempt += 1), this.#context);
        this.#answeringMs += performance.now() - requestedMs;
        this.tally[answer] += 1;
        return answer;
      };
      this.#there += 1;
      try {
        await insist(tryAgain, this.#stopped.signal, () => pauseMsOf(this.#context));
      } finally {
        this.#there -= 1;
      }
    });
    // `stop` reports client errors.
    void Promise.allSettled(this.#members);
  }

  /** @returns the number of clients that ignored the stop signal and were aborted */
  async stop(withinMs: number): Promise<number> {
    this.#stopped.abort();
    await untilTrue(() => this.#there === 0, withinMs);
    const left = this.#there;
    this.#over.abort();
    await Promise.allSettled(this.#members);
    await Promise.all(this.#clients.map((client) => client.close()));
    if (left === 0) await Promise.all(this.#members);
    return left;
  }
}

function triesEvidence(
  { tally, size, answers, possiblePerSecond }: Herd,
  seconds: number,
  lasted: boolean,
  { nowNs, options }: FaultContext,
): Evidence {
  const perSecond = Math.round(answers / seconds);
  const min = Math.min(minPerSecond, possiblePerSecond / 2);
  const often = options['jitter'] !== undefined || perSecond >= min;
  return {
    source: 'answers of the lock service',
    atNs: nowNs(),
    fact:
      `${size} clients: ${tally.refused} attempts refused and ${tally.granted} granted in ` +
      `${seconds.toFixed(1)} s, ${perSecond} a second; ${tally.unknown} without an answer` +
      (lasted ? '' : '; none at the end'),
    proves: 'the clients retried throughout the fault',
    holds: lasted && tally.refused >= size && (often || tally.granted === size),
  };
}

function goneEvidence(left: number, { nowNs }: FaultContext): Evidence {
  return {
    source: 'answers of the lock service',
    atNs: nowNs(),
    fact:
      left === 0
        ? 'no attempts after the fault ended'
        : `${left} clients still retried after the fault ended`,
    proves: 'the retrying clients stopped',
    holds: left === 0,
  };
}

/** Connects directly, because these clients are independent of the worker and its proxies. */
async function openAll(
  { protocol, target, prefix }: FaultContext,
  size: number,
): Promise<readonly LockClient[]> {
  const context = { target, requestTimeoutMs, clientName: `${prefix}-herd`, mutation: undefined };
  const opened = await Promise.allSettled(
    Array.from({ length: size }, () => protocol.connect(context)),
  );
  const clients = opened.flatMap((one) => (one.status === 'fulfilled' ? [one.value] : []));
  const failed = opened.find((one) => one.status === 'rejected');
  if (failed === undefined) return clients;
  await Promise.all(clients.map((client) => client.close()));
  const why: unknown = failed.reason;
  throw why instanceof Error ? why : new Error(String(why));
}

/**
 * Without `jitter`, refusals are only counted. Attempts that may have taken effect are recorded.
 */
async function tryOnce(
  client: LockClient,
  id: string,
  attempt: number,
  context: FaultContext,
): Promise<Answer> {
  const { lock, nowNs, record } = context;
  const owner = stringToText(`${id}.${attempt}.${randomBytes(6).toString('hex')}`);
  const request: AcquireRequest = { lock, owner, leaseMs, waitMs: 0 };
  const requestedNs = nowNs();
  const reply = await client.acquire(request);
  // Only `busy` is a refusal. Other failures do not reveal the lock's state.
  if (reply.outcome === 'fail' && reply.code !== 'busy') return 'unknown';
  if (reply.outcome === 'fail' && context.options['jitter'] === undefined) return 'refused';
  const base = { process: id, source: 'worker' } as const;
  const about = { ...base, worker: id, attempt, lock, owner };
  const op = `${id}/acquire-${attempt}`;
  record({
    ...about,
    kind: 'invoke',
    atNs: requestedNs,
    op,
    action: 'acquire',
    leaseMs,
    waitMs: 0,
  });
  if (reply.outcome !== 'ok') {
    const { outcome, code } = reply;
    record({ ...base, kind: 'complete', op, outcome, code });
    return outcome === 'fail' ? 'refused' : 'unknown';
  }
  const { fence, grantedTtlMs } = reply.grant;
  const fenced = fence === undefined ? {} : { fence };
  record({ ...base, kind: 'complete', op, outcome: 'ok', grantedTtlMs, ...fenced });
  const release = `${id}/release-${attempt}`;
  record({ ...about, ...fenced, kind: 'invoke', op: release, action: 'release' });
  const released = await client.release(lock, reply.grant);
  const code = released.outcome === 'ok' ? {} : { code: released.code };
  record({ ...base, kind: 'complete', op: release, outcome: released.outcome, ...code });
  return 'granted';
}
