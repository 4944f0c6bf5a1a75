/**
 * Drops traffic between a worker and its lock service in one or both directions, without closing
 * connections. A one-way cut also proves that the other direction is open. The worker sees no
 * difference, but its renewals still take effect if only replies are dropped.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { z } from 'zod';
import type { Evidence } from '../../base/domain/evidence.ts';
import type { Direction, WorkerProxy } from '../../chaos/proxy/proxy.ts';
import { workerBytes } from '../workers/worker-proxies.ts';
import { aimedProxies, cannotAim, serversOption } from './aimed-servers.ts';
import type { Fault, FaultContext } from './fault.ts';
import { endOnce, type ActiveFault } from '../../chaos/server-faults/fault.ts';
import { openCanaryClient, type CanaryClient } from './canary-client.ts';
import { untilTrue } from '../../base/platform/until-true.ts';

/** Applies the cut to a proxy. Tests replace it to verify the evidence. */
export interface Cutter {
  cut(proxy: WorkerProxy, direction: Direction | 'both'): void;
  heal(proxy: WorkerProxy): void;
}

const byProxy: Cutter = {
  cut(proxy, direction) {
    proxy.cut(direction);
  },
  heal(proxy) {
    proxy.heal();
  },
};

const directions = ['to-server', 'to-worker'] as const;
const probeTimeoutMs = 800;
/** How long a probe request is delayed, so that it is in flight when the cut begins. */
const heldMs = 60;
/** Extra time for a busy machine to forward data that was sent before the cut. */
const lateMs = 150;
const pollIntervalMs = 10;
const requestIntervalMs = 100;

/** How long to wait for evidence. */
export interface CutTimeouts {
  readonly beginMs: number;
  readonly healMs: number;
}

/** @param broken overrides parts of the default injector */
export function createCut(
  broken: Partial<Cutter> = {},
  timeouts: CutTimeouts = { beginMs: 2000, healMs: 10_000 },
): Fault {
  const cutter = { ...byProxy, ...broken };
  return {
    name: 'cut',
    title: 'drop the bytes between a worker and the lock service, one way or both',
    options: z.strictObject({ way: z.enum([...directions, 'both']).optional(), ...serversOption }),
    kind: 'lasting',
    needsProxies: true,
    unavailable: cannotAim,
    undo: 'resume forwarding and close connections that lost data; if fencepost crashes, kill the worker',
    begin: (context) => beginCut(context, cutter, timeouts),
  };
}

export const cut: Fault = createCut();

function directionOf({ options }: FaultContext): Direction | 'both' {
  return directions.find((direction) => direction === options['way']) ?? 'both';
}

async function beginCut(
  context: FaultContext,
  cutter: Cutter,
  { beginMs, healMs }: CutTimeouts,
): Promise<ActiveFault> {
  const { worker } = context;
  const service = aimedProxies(context);
  const direction = directionOf(context);
  const used = await usedEvidence(context);
  const probe = await openCanaryClient(context, probeTimeoutMs);
  const probing = new Probing(probe);
  const probed = await probedProxies(service, probe);
  const end = async (): Promise<readonly Evidence[]> => {
    const proof = counts.evidence(context, direction);
    for (const proxy of service) cutter.heal(proxy);
    await probing.stop();
    const healed = await healedEvidence(probe, new Counts(service), healMs, context);
    await probe.close();
    return [...proof, healed];
  };
  let counts: Counts;
  try {
    await context.willDo(`worker ${worker.id} cut off (${direction})`, { type: 'ends-with-run' });
    counts = await cutOff(context, cutter, beginMs, { probing, probed });
  } catch (error) {
    for (const proxy of service) cutter.heal(proxy);
    await probing.stop();
    await probe.close();
    throw error;
  }
  const evidence = [used, ...counts.evidence(context, direction)];
  return { target: worker.id, evidence, end: endOnce(end) };
}

/**
 * Returns the proxies that carry probe requests. Sentinel and Cluster clients do not use every
 * server, and the counters of an idle proxy cannot prove a cut.
 */
async function probedProxies(
  service: readonly WorkerProxy[],
  probe: CanaryClient,
): Promise<readonly WorkerProxy[]> {
  const bytesTo = (proxy: WorkerProxy): number => proxy.counters('to-server').bytesIn;
  let probed = service;
  // Repeat to exclude proxies that only carried concurrent worker traffic.
  for (let question = 1; question <= 3; question += 1) {
    const before = new Map(probed.map((proxy) => [proxy, bytesTo(proxy)]));
    await probe.request();
    probed = probed.filter((proxy) => bytesTo(proxy) !== before.get(proxy));
  }
  return probed.length === 0 ? service : probed;
}

/**
 * Applies the cut while a probe request is delayed in the proxy. Its reply arrives after the cut
 * and shows whether the return direction is open.
 */
async function cutOff(
  context: FaultContext,
  cutter: Cutter,
  beginMs: number,
  { probing, probed }: { readonly probing: Probing; readonly probed: readonly WorkerProxy[] },
): Promise<Counts> {
  const { signal } = context;
  const service = aimedProxies(context);
  const direction = directionOf(context);
  const sent = new Counts(probed);
  for (const proxy of service) proxy.delay('to-server', heldMs);
  probing.start();
  const arrived = (): boolean => sent.all((since) => since('to-server').bytesIn > 0);
  await untilTrue(arrived, beginMs, signal, pollIntervalMs);
  for (const proxy of service) cutter.cut(proxy, direction);
  const opened = new Counts(probed);
  // Send now: after the first request times out, a Sentinel client switches to other servers.
  probing.queryBeside();
  for (const proxy of service) proxy.delay('to-server', 0);
  await delay(heldMs + lateMs, undefined, { signal });
  const counts = new Counts(probed, opened);
  await untilTrue(() => counts.shows(direction), beginMs, signal, pollIntervalMs);
  return counts;
}

type Since = (direction: Direction) => ReturnType<WorkerProxy['counters']>;

/** The change in the proxies' counters since construction. */
class Counts {
  readonly #proxies: readonly WorkerProxy[];
  readonly #begun: readonly Readonly<Record<Direction, ReturnType<WorkerProxy['counters']>>>[];
  /** Counts from the start of the cut, including the replies to in-flight requests. */
  // oxlint-disable-next-line no-unused-private-class-members -- the rule misses `this.#opened.#since`
  readonly #opened: Counts;

  constructor(proxies: readonly WorkerProxy[], opened?: Counts) {
    this.#proxies = proxies;
    this.#begun = proxies.map((proxy) => ({
      'to-server': proxy.counters('to-server'),
      'to-worker': proxy.counters('to-worker'),
    }));
    this.#opened = opened ?? this;
  }

  all(holds: (since: Since) => boolean): boolean {
    return this.#proxies.every((_, index) => holds((direction) => this.#since(index, direction)));
  }

  any(holds: (since: Since) => boolean): boolean {
    return !this.all((since) => !holds(since));
  }

  /** Whether the counters prove the cut by now. */
  shows(direction: Direction | 'both'): boolean {
    return directions.every((one) =>
      this.#proxies.every((_, index) => this.#judged(index, one, direction).holds),
    );
  }

  evidence({ nowNs }: FaultContext, direction: Direction | 'both'): readonly Evidence[] {
    return this.#proxies.flatMap(({ name }, index) =>
      directions.map((one) => {
        const { isCutDirection, forwarded, dropped, holds } = this.#judged(index, one, direction);
        return {
          source: `counters of proxy ${name}`,
          atNs: nowNs(),
          fact: `${one}: ${forwarded} bytes forwarded, ${dropped} dropped`,
          proves: isCutDirection ? `nothing passed ${one}` : `direction ${one} was open`,
          holds,
        };
      }),
    );
  }

  /** What happened to the bytes of one direction during the cut. */
  #judged(index: number, one: Direction, direction: Direction | 'both') {
    const isCutDirection = direction === 'both' || one === direction;
    const { bytesDropped: dropped } = this.#opened.#since(index, one);
    const { bytesForwarded: forwarded } = (isCutDirection ? this : this.#opened).#since(index, one);
    // A two-way cut produces no replies to drop, so only dropped requests are required.
    const tried = dropped > 0 || (direction === 'both' && one === 'to-worker');
    const holds = isCutDirection ? forwarded === 0 && tried : forwarded > 0 && dropped === 0;
    return { isCutDirection, forwarded, dropped, holds };
  }

  #since(index: number, direction: Direction): ReturnType<WorkerProxy['counters']> {
    const now = this.#proxies[index]?.counters(direction);
    const then = this.#begun[index]?.[direction];
    if (now === undefined || then === undefined) throw new Error(`there is no proxy ${index}`);
    return {
      bytesIn: now.bytesIn - then.bytesIn,
      bytesForwarded: now.bytesForwarded - then.bytesForwarded,
      bytesDropped: now.bytesDropped - then.bytesDropped,
      framesIn: now.framesIn - then.framesIn,
      framesDropped: now.framesDropped - then.framesDropped,
    };
  }
}

/** Sends requests throughout the cut, to detect any interval in which traffic passes. */
class Probing {
  readonly #probe: CanaryClient;
  #stopped = false;
  #loop: Promise<void> = Promise.resolve();
  #beside: Promise<unknown> = Promise.resolve();

  constructor(probe: CanaryClient) {
    this.#probe = probe;
  }

  start(): void {
    this.#loop = this.#queryOn();
  }

  /** Sends one extra request concurrently with the loop. */
  queryBeside(): void {
    this.#beside = this.#probe.request();
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    await Promise.all([this.#loop, this.#beside]);
  }

  async #queryOn(): Promise<void> {
    while (!this.#stopped) {
      await this.#probe.request();
      await delay(requestIntervalMs);
    }
  }
}

/** The cut does not affect a worker that bypasses its proxies. */
async function usedEvidence({ worker, observer, nowNs }: FaultContext): Promise<Evidence> {
  const bytes = workerBytes(worker.proxies.service);
  const ours = worker.proxies.service.flatMap((one) => one.upstreamAddresses());
  const seen = await observer.clientAddresses();
  const strangers = seen === undefined ? [] : ours.filter((address) => !seen.includes(address));
  const reported =
    seen === undefined
      ? 'the server does not list its clients'
      : `the server sees ${ours.length - strangers.length} of its ${ours.length} connections`;
  return {
    source: `proxies of ${worker.id}`,
    atNs: nowNs(),
    fact: `the worker sent ${bytes} bytes before the fault; ${reported}`,
    proves: `worker ${worker.id} connects through its proxies`,
    // Behind NAT or a provider's proxy, the server sees none of these addresses.
    holds: bytes > 0 && [0, ours.length].includes(strangers.length),
  };
}

/** @param since counts from the end of the cut; some servers may stay cut off while others reply */
async function healedEvidence(
  probe: CanaryClient,
  since: Counts,
  withinMs: number,
  { worker, options, nowNs }: FaultContext,
): Promise<Evidence> {
  const deadline = performance.now() + withinMs;
  const replied = (counted: Since): boolean => counted('to-worker').bytesForwarded > 0;
  // A Redlock client returns a result even if no server replied.
  const isBack = async (): Promise<boolean> =>
    (await probe.request()) &&
    (options['servers'] === undefined ? since.any(replied) : since.all(replied));
  let answered = await isBack();
  while (!answered && performance.now() < deadline) answered = await isBack();
  return {
    source: `probe through the proxies of ${worker.id}`,
    atNs: nowNs(),
    fact: answered
      ? 'answered again'
      : `no reply within ${withinMs} ms after the network was restored`,
    proves: 'the cut was undone',
    holds: answered,
  };
}
