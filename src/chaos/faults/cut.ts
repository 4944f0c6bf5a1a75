/**
 * A cut between a worker and its lock service, one direction or both: bytes of that direction are dropped, the
 * connections stay. That the other direction is open is proven, too: a cut of both directions looks the same to
 * the worker, but not to its lock, which a renewal still reaches when only the replies are lost.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { z } from 'zod';
import type { Evidence } from '../../domain/lock/evidence.ts';
import type { Direction, WorkerProxy } from '../../proxy/proxy.ts';
import { workerBytes } from '../workers/worker-proxies.ts';
import { aimedProxies, cannotAim, serversOption } from './aimed-servers.ts';
import { endOnce, type ActiveFault, type Fault, type FaultContext } from './fault.ts';
import { openCanaryClient, type CanaryClient } from './canary-client.ts';
import { untilTrue } from './until-true.ts';

/** How it is done to each proxy; tests break these to see that the evidence notices. */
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
/** How long what is in flight is held up, so that it is still in flight when the cut comes. */
const heldMs = 60;
/** By how much a busy machine may let it go later: sent before the cut, it is no proof against it. */
const lateMs = 150;
const pollIntervalMs = 10;
const requestIntervalMs = 100;

/** How long proof is waited for. */
export interface CutTimeouts {
  readonly beginMs: number;
  readonly healMs: number;
}

/** @param broken what of the shipped injector is swapped out */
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
    silences: false,
    needsProxies: true,
    unavailable: cannotAim,
    undo: 'resume forwarding and close connections that lost data; after a crash: SIGKILL',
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
 * Those by which a question of the probe goes: behind Sentinel and in a Cluster not every server is
 * asked, and where nobody says anything no counter can show that nothing passes.
 */
async function probedProxies(
  service: readonly WorkerProxy[],
  probe: CanaryClient,
): Promise<readonly WorkerProxy[]> {
  const bytesTo = (proxy: WorkerProxy): number => proxy.counters('to-server').bytesIn;
  let probed = service;
  // The worker may ask another server at the same time, but hardly each time.
  for (let question = 1; question <= 3; question += 1) {
    const before = new Map(probed.map((proxy) => [proxy, bytesTo(proxy)]));
    await probe.request();
    probed = probed.filter((proxy) => bytesTo(proxy) !== before.get(proxy));
  }
  return probed.length === 0 ? service : probed;
}

/**
 * Cuts while a question of the probe is held up between worker and server: its reply comes after the
 * cut, and shows that the way back is open where it should be.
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
  // Not after the first has gone unanswered: a client of Sentinel then asks other servers.
  probing.queryBeside();
  for (const proxy of service) proxy.delay('to-server', 0);
  await delay(heldMs + lateMs, undefined, { signal });
  const counts = new Counts(probed, opened);
  await untilTrue(() => counts.shows(direction), beginMs, signal, pollIntervalMs);
  return counts;
}

type Since = (direction: Direction) => ReturnType<WorkerProxy['counters']>;

/** The proxies' counters, from the moment that this was made. */
class Counts {
  readonly #proxies: readonly WorkerProxy[];
  readonly #begun: readonly Readonly<Record<Direction, ReturnType<WorkerProxy['counters']>>>[];
  /** From the cut on: what was dropped, and on the way that is open the replies to what was under way. */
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
    // Without requests there are no replies to drop: when both directions are cut, requests must be.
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

/** Questions one after the other, as long as the cut lasts: an opening in between would be seen. */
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

  /** One more question, without waiting for the answer to another one. */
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

/** A worker that went round its proxies would not feel the cut. */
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
    fact: `${bytes} bytes from it before; ${reported}`,
    proves: `worker ${worker.id} connects through its proxies`,
    holds: bytes > 0 && strangers.length === 0,
  };
}

/** @param since the healing: some servers may be cut off while the others answer. */
async function healedEvidence(
  probe: CanaryClient,
  since: Counts,
  withinMs: number,
  { worker, options, nowNs }: FaultContext,
): Promise<Evidence> {
  const deadline = performance.now() + withinMs;
  const replied = (counted: Since): boolean => counted('to-worker').bytesForwarded > 0;
  // A Redlock client has an answer for its user also when no server gave one.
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
