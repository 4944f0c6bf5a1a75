/**
 * lose-request drops one request before it reaches the server. lose-reply drops its reply after the
 * server has executed it. The worker cannot distinguish the two faults, so the evidence uses the
 * server's state.
 */
import { z } from 'zod';
import { FencepostError } from '../../base/domain/errors.ts';
import type { Evidence } from '../../base/domain/evidence.ts';
import type { ObservedState } from '../../chaos/protocol/protocol.ts';
import { untilTrue } from '../../base/platform/until-true.ts';
import type { ArmedDrop, Dropped, DropRule, WorkerProxy } from '../../chaos/proxy/proxy.ts';
import type { Received, WorkerHandle } from '../workers/worker.ts';
import type { Fault, FaultContext } from './fault.ts';
import { endOnce, type ActiveFault, type FaultPlace } from '../../chaos/server-faults/fault.ts';
import { openCanaryClient } from './canary-client.ts';

/** Applies the drop rule to a proxy. Tests replace it to verify the evidence. */
export interface Dropper {
  arm(proxy: WorkerProxy, rule: DropRule): ArmedDrop;
  disarm(armed: ArmedDrop): void;
}

const byProxy: Dropper = {
  arm: (proxy, rule) => proxy.arm(rule),
  disarm(armed) {
    armed.disarm();
  },
};

type What = DropRule['what'];
const operations = ['acquire', 'confirm', 'renew', 'release', 'write'] as const;
type Operation = (typeof operations)[number];

/** Longer than a worker waits for a reply. */
const answerWithinMs = 8000;
const probeTimeoutMs = 2000;

const titles: Readonly<Record<What, string>> = {
  request: 'lose exactly one request of a worker on its way to the server',
  reply: 'lose exactly one reply to a worker whose request arrived',
};

/** @param broken overrides parts of the default injector */
export function createDrop(what: What, broken: Partial<Dropper> = {}): Fault {
  const dropper = { ...byProxy, ...broken };
  return {
    name: `lose-${what}`,
    title: titles[what],
    options: z.strictObject({ of: z.enum(operations), nth: z.int().min(1).max(1000).optional() }),
    kind: 'lasting',
    needsProxies: true,
    undo: 'forward later messages; if fencepost crashes, kill the worker',
    unavailable: notAimed,
    begin: (context) => beginDrop(context, what, dropper),
  };
}

function notAimed({ protocol, kind, support }: FaultPlace): string | undefined {
  if (protocol.wire === undefined)
    return 'the fault proxy cannot drop a single message of this protocol';
  if (support.independentKinds?.includes(kind) !== true) return undefined;
  return 'each operation goes to several servers, so losing one message has no effect';
}

async function beginDrop(
  context: FaultContext,
  what: What,
  dropper: Dropper,
): Promise<ActiveFault> {
  const { worker, options } = context;
  const operation = operations.find((known) => known === options['of']) ?? 'acquire';
  const nth = typeof options['nth'] === 'number' ? options['nth'] : 1;
  const aimed = operation === 'write' ? [worker.proxies.resource] : worker.proxies.service;
  await context.willDo(`one ${operation} ${what} of worker ${worker.id} lost`, {
    type: 'ends-with-run',
  });
  const answers = worker.channel && new Answers(worker.channel, operation);
  const before = await inspect(context, operation);
  const frames = (): number =>
    aimed.reduce((sum, proxy) => sum + proxy.counters(directionOf(what)).framesDropped, 0);
  const framesBefore = frames();
  const armed = aimed.map((proxy) => dropper.arm(proxy, { what, action: operation, nth }));
  const disarm = (): void => {
    for (const one of armed) dropper.disarm(one);
  };
  let loss: Loss | undefined;
  const done = firstHit(armed).then(async (hit) => {
    if (hit === undefined) return;
    // Disarm the other proxies so that exactly one message is dropped.
    disarm();
    const framesLost = frames() - framesBefore;
    loss = { hit, framesLost, after: await inspect(context, operation) };
  });
  const end = async (): Promise<readonly Evidence[]> => {
    disarm();
    await done;
    if (loss === undefined) {
      answers?.close();
      return [neverCame(context, operation)];
    }
    return [
      exchangeEvidence(context, operation, what, loss),
      ...stateEvidence(context, operation, what, before, loss),
      ...(answers === undefined ? [] : [await answers.evidence(context)]),
      ...(operation === 'write' ? [] : [await openEvidence(context)]),
    ];
  };
  return { target: worker.id, evidence: [], end: endOnce(end) };
}

interface Loss {
  readonly hit: Dropped;
  readonly framesLost: number;
  readonly after: Poll | undefined;
}

/** The lock state, with the times of the request and the reply. */
interface Poll {
  readonly state: ObservedState;
  readonly requestedAtMs: number;
  readonly answeredAtMs: number;
}

function directionOf(what: What): 'to-server' | 'to-worker' {
  return what === 'request' ? 'to-server' : 'to-worker';
}

/** Resolves with the first drop, or undefined once no rule can match. */
async function firstHit(armed: readonly ArmedDrop[]): Promise<Dropped | undefined> {
  return new Promise((resolve, reject) => {
    const all = armed.map(async (one) => {
      const hit = await one.hit;
      if (hit !== undefined) resolve(hit);
    });
    Promise.all(all).then(() => {
      resolve(undefined);
    }, reject);
  });
}

/** Undefined for business operations, and when the server does not answer. */
async function inspect(
  { observer, lock }: FaultContext,
  operation: Operation,
): Promise<Poll | undefined> {
  if (operation === 'write') return undefined;
  const requestedAtMs = performance.now();
  try {
    const state = await observer.state(lock);
    return { state, requestedAtMs, answeredAtMs: performance.now() };
  } catch (error) {
    // Reported as missing evidence.
    if (error instanceof FencepostError) return undefined;
    throw error;
  }
}

function neverCame({ worker, nowNs }: FaultContext, operation: Operation): Evidence {
  return {
    source: `proxies of ${worker.id}`,
    atNs: nowNs(),
    fact: `worker ${worker.id} sent no matching ${operation}`,
    proves: 'one exchange was lost',
    holds: false,
  };
}

function exchangeEvidence(
  { worker, nowNs }: FaultContext,
  operation: Operation,
  what: What,
  { hit, framesLost }: Loss,
): Evidence {
  const { requestBytesForwarded: sent, replyBytesReceived: back, replyBytesForwarded } = hit;
  const passed = `${sent} request bytes forwarded, ${back} reply bytes received, ${replyBytesForwarded} forwarded`;
  const isRight = what === 'request' ? sent === 0 && back === 0 : sent > 0 && back > 0;
  return {
    source: `proxies of ${worker.id}`,
    atNs: nowNs(),
    fact: `one ${operation}: ${passed}; ${framesLost} lost ${directionOf(what)}`,
    proves:
      what === 'request'
        ? 'its request never arrived'
        : 'the request arrived and its reply was lost',
    holds: isRight && replyBytesForwarded === 0 && framesLost === 1,
  };
}

/** Uses the server's state to show whether it executed the request. */
function stateEvidence(
  context: FaultContext,
  operation: Operation,
  what: What,
  before: Poll | undefined,
  { after }: Loss,
): readonly Evidence[] {
  if (operation === 'confirm' || operation === 'write') return [];
  const { owner, nowNs } = context;
  const about = {
    source: 'observer connection',
    atNs: nowNs(),
    proves:
      what === 'request'
        ? 'the server never received the request'
        : 'the server executed the request',
  };
  if (after === undefined) return [{ ...about, fact: 'the server did not answer', holds: false }];
  const { state } = after;
  const held = state.kind === 'held' && state.owner === owner;
  if (operation !== 'renew') {
    const done = operation === 'acquire' ? held : !held;
    const fact = held ? `the lock is held by ${state.owner}` : 'the worker does not hold the lock';
    return [{ ...about, fact, holds: done === (what === 'reply') }];
  }
  const grown = grownMs(before, after, context);
  if (grown === undefined) return [];
  const fact = `the lease was extended by ${grown.byMs.toFixed(0)} ms`;
  return [{ ...about, fact, holds: grown.isLonger === (what === 'reply') }];
}

/** Allows for the server's clock granularity and reply latency. */
const minMs = 100;

/** Returns how much the lease was extended, or undefined if that cannot be determined. */
function grownMs(
  before: Poll | undefined,
  after: Poll,
  { protocol }: FaultContext,
): { readonly byMs: number; readonly isLonger: boolean } | undefined {
  const [then, now] = [before?.state, after.state];
  if (before === undefined || then?.kind !== 'held' || now.kind !== 'held') return undefined;
  if (then.owner !== now.owner || then.ttlMs === undefined || now.ttlMs === undefined)
    return undefined;
  const enoughMs = minMs + protocol.expiryGranularityMs;
  const elapsedMs = after.requestedAtMs - before.answeredAtMs;
  if (elapsedMs < 2 * enoughMs) return undefined;
  const byMs = now.ttlMs - (then.ttlMs - elapsedMs);
  return { byMs, isLonger: byMs > enoughMs };
}

/** Collects the outcomes that the worker reports for one type of operation. */
class Answers {
  readonly #worker: WorkerHandle;
  readonly #operation: Operation;
  readonly #outcomes: string[] = [];
  #unknown: string | undefined;
  #exited = false;
  readonly #unsubscribe: () => void;

  constructor(worker: WorkerHandle, operation: Operation) {
    this.#worker = worker;
    this.#operation = operation;
    this.#unsubscribe = worker.onMessage((received) => {
      this.#take(received);
    });
    void worker.exit.then(() => {
      this.#exited = true;
    });
  }

  close(): void {
    this.#unsubscribe();
  }

  async evidence({ nowNs }: FaultContext): Promise<Evidence> {
    const isKnown = (): boolean => this.#unknown !== undefined || this.#exited;
    await untilTrue(isKnown, answerWithinMs);
    this.close();
    const ended = this.#exited ? `worker ${this.#worker.id} exited before it replied` : undefined;
    const reported = this.#outcomes.length === 0 ? 'no answer' : this.#outcomes.join(', ');
    return {
      source: `worker ${this.#worker.id}`,
      atNs: nowNs(),
      fact: this.#unknown ?? ended ?? `${this.#operation}: ${reported}`,
      proves: 'the worker does not know the outcome',
      holds: this.#unknown !== undefined || ended !== undefined,
    };
  }

  #take({ message }: Received): void {
    const action = this.#operation === 'write' ? 'business' : this.#operation;
    if (message.type !== 'result' || message.action !== action) return;
    this.#outcomes.push(message.outcome);
    if (message.outcome !== 'unknown') return;
    this.#unknown ??= `${this.#operation}: outcome unknown (${message.code ?? 'no code'})`;
  }
}

/** Sends a probe over the same route to show that no further messages are dropped. */
async function openEvidence(context: FaultContext): Promise<Evidence> {
  const { worker, nowNs } = context;
  let fact = 'the next request was answered';
  let holds = true;
  try {
    const probe = await openCanaryClient(context, probeTimeoutMs);
    await probe.close();
  } catch (error) {
    if (!(error instanceof FencepostError)) throw error;
    fact = 'the next request was not answered either';
    holds = false;
  }
  const source = `probe through the proxies of ${worker.id}`;
  return { source, atNs: nowNs(), fact, proves: 'only one message was lost', holds };
}
