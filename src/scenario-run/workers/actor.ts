/**
 * An actor sends the script's operations to one worker, and records each operation and loss notice
 * in the history. Each acquire uses a new owner token.
 */
import { randomBytes } from 'node:crypto';
import type { HistoryAction } from '../../locks/model/history-event.ts';
import type { OwnerToken } from '../../locks/model/holder.ts';
import { stringToText } from '../../base/domain/text.ts';
import type { HistoryRecorder } from '../../locks/history/recorder.ts';
import type {
  InvokedMessage,
  LostMessage,
  OpMessage,
  ParkedMessage,
  ResultMessage,
} from './worker-protocol.ts';
import type { Received, WorkerHandle } from './worker.ts';
import type { WorkerProxies } from './worker-proxies.ts';

export interface ActorOptions {
  readonly handle: WorkerHandle;
  readonly proxies: WorkerProxies;
  /** The client name of the worker's connections. */
  readonly clientName: string;
  readonly recorder: HistoryRecorder;
  readonly lock: string;
  /** The prefix of all its lock names. */
  readonly prefix: string;
  readonly leaseMs: number;
  /** Kind of the business resource, as the history names it. */
  readonly resource: string;
  /** Returns the next attempt number. Numbers increase across all workers of the execution. */
  readonly nextAttempt: () => number;
}

/** An operation from the script. The actor adds IDs, tokens and attempt numbers. */
export type Order =
  | { readonly action: 'acquire'; readonly waitMs: number; readonly lock?: string | undefined }
  | { readonly action: 'confirm' | 'renew' | 'release'; readonly lock?: string | undefined }
  | {
      readonly action: 'business';
      readonly business: (OpMessage & { action: 'business' })['business'];
      readonly subject: string;
      readonly operationId: string;
      readonly value?: string;
      readonly selfCheck?: boolean;
      readonly bypass?: boolean;
    };

/** An operation in flight. */
export interface Sent {
  readonly id: string;
  readonly op: OpMessage;
  readonly result: Promise<ResultMessage>;
}

export class Actor {
  readonly handle: WorkerHandle;
  readonly proxies: WorkerProxies;
  readonly #options: ActorOptions;
  readonly #sent = new Map<string, OpMessage>();
  readonly #invoked = new Set<string>();
  readonly #completed = new Set<string>();
  /** The number of acquires sent. */
  #tries = 0;
  #attempt = 0;
  /** Owner token of the grant that `#attempt` numbers. */
  #granted: string | undefined;
  #owner: OwnerToken | undefined;
  #fence: string | undefined;
  /** Incremented after an unknown outcome, so that the history uses a new process ID. */
  #incarnation = 1;

  constructor(options: ActorOptions) {
    this.handle = options.handle;
    this.proxies = options.proxies;
    this.#options = options;
    options.handle.onMessage((received) => {
      this.#receive(received);
    });
  }

  get clientName(): string {
    return this.#options.clientName;
  }

  get id(): string {
    return this.handle.id;
  }

  /** Owner token of the latest acquire, granted or not. */
  get owner(): OwnerToken | undefined {
    return this.#owner;
  }

  /** @param id unique in the run: the id of the step */
  send(id: string, order: Order, park: OpMessage['park']): Sent {
    const op = this.#toMessage(id, order, park);
    this.#sent.set(id, op);
    const result = this.handle.send(op).then((message) => {
      // If the worker exited without a result, the completion is not recorded yet.
      if (!this.#completed.has(id)) this.#complete(message);
      return message;
    });
    return { id, op, result };
  }

  parked(sent: Sent): Promise<ParkedMessage | undefined> {
    return this.handle.parked(sent.id);
  }

  #toMessage(id: string, order: Order, park: OpMessage['park']): OpMessage {
    const base = { type: 'op', id, ...(park === undefined ? {} : { park }) } as const;
    if (order.action === 'acquire') {
      this.#tries += 1;
      const nonce = randomBytes(6).toString('hex');
      const owner = stringToText(`${this.id}.${this.#tries}.${nonce}`);
      this.proxies.traffic.expectToken(owner);
      const requested = { ...base, action: order.action, waitMs: order.waitMs, owner };
      if (order.lock !== undefined) return { ...requested, lock: this.#fullName(order.lock) };
      this.#owner = owner;
      this.#fence = undefined;
      return requested;
    }
    if (order.action === 'confirm') {
      return { ...base, action: order.action, waitMs: 0, owner: this.#owner ?? `${this.id}.none` };
    }
    if (order.action !== 'business') {
      const other = order.lock === undefined ? {} : { lock: this.#fullName(order.lock) };
      return { ...base, action: order.action, ...other };
    }
    return { ...base, ...order, attempt: this.#attempt };
  }

  #fullName(lock: string): string {
    return `${this.#options.prefix}/${lock}`;
  }

  #receive({ message }: Received): void {
    if (message.type === 'invoked') this.#invoke(message);
    else if (message.type === 'lost') this.#lost(message);
    else if (message.type === 'result' && this.#isDue(message)) this.#complete(message);
  }

  /**
   * Results are recorded on arrival to keep their order: the next operation may be in the same
   * chunk.
   */
  #isDue({ id, automatic }: ResultMessage): boolean {
    return automatic || (this.#sent.has(id) && !this.#completed.has(id));
  }

  #invoke(message: InvokedMessage | ResultMessage): void {
    const { recorder, lock, leaseMs, resource } = this.#options;
    const op = this.#sent.get(message.id);
    this.#invoked.add(message.id);
    const { owner = this.#owner, fence } = message;
    recorder.record({
      kind: 'invoke',
      process: this.#process(),
      source: 'worker',
      atNs: recorder.toRunNs('atNs' in message ? message.atNs : message.invokedAtNs),
      op: message.id,
      action: actionOf(message.action, op),
      worker: this.id,
      attempt: message.action === 'acquire' ? this.#tries : this.#attempt,
      lock: otherLockOf(op) ?? lock,
      ...(owner === undefined ? {} : { owner }),
      ...(fence === undefined ? {} : { fence: BigInt(fence) }),
      ...termsOf(message.action, op, leaseMs),
      ...(op?.action === 'business'
        ? {
            resource,
            business: op.business,
            subject: op.subject,
            effectId: op.operationId,
            requestId: op.id,
          }
        : {}),
    });
  }

  #complete(message: ResultMessage): void {
    const { recorder } = this.#options;
    this.#completed.add(message.id);
    // The worker refused the operation, or exited before it sent `invoked`.
    if (!this.#invoked.has(message.id)) this.#invoke(message);
    const { accepted, replayed, code, fence, grantedTtlMs, validUntilNs, version } = message;
    recorder.record({
      kind: 'complete',
      process: this.#process(),
      source: 'worker',
      atNs: recorder.toRunNs(message.completedAtNs),
      op: message.id,
      outcome: message.outcome,
      ...(code === undefined ? {} : { code }),
      ...(fence === undefined ? {} : { fence: BigInt(fence) }),
      ...(accepted === undefined ? {} : { accepted: accepted && replayed !== true }),
      ...(grantedTtlMs === undefined ? {} : { grantedTtlMs }),
      ...(validUntilNs === undefined ? {} : { validUntilNs: recorder.toRunNs(validUntilNs) }),
      ...(version === undefined ? {} : { version: BigInt(version) }),
      ...timesOf(message),
    });
    if (message.outcome === 'ok') this.#taken(message);
    if (message.outcome === 'unknown') this.#incarnation += 1;
  }

  /** A new grant starts a new attempt. Confirming the same grant does not. */
  #taken({ id, action, owner, fence }: ResultMessage): void {
    if (otherLockOf(this.#sent.get(id)) !== undefined) return;
    if (action === 'acquire') this.#fence = fence;
    if ((action !== 'acquire' && action !== 'confirm') || this.#granted === owner) return;
    this.#granted = owner;
    this.#attempt = this.#options.nextAttempt();
  }

  #lost({ lock, reason, atNs }: LostMessage): void {
    const { recorder } = this.#options;
    recorder.record({
      kind: 'notice',
      process: this.#process(),
      source: 'worker',
      atNs: recorder.toRunNs(atNs),
      notice: 'lost',
      worker: this.id,
      lock,
      reason,
      ...(this.#owner === undefined ? {} : { owner: this.#owner }),
      ...(this.#fence === undefined ? {} : { fence: BigInt(this.#fence) }),
    });
  }

  #process(): string {
    return this.#incarnation === 1 ? this.id : `${this.id}/${this.#incarnation}`;
  }
}

/** Returns the requested lease and wait time. */
function termsOf(
  action: OpMessage['action'],
  op: OpMessage | undefined,
  leaseMs: number,
): { readonly leaseMs?: number; readonly waitMs?: number } {
  if (action === 'renew') return { leaseMs };
  if (action !== 'acquire') return {};
  return op?.action === 'acquire' ? { leaseMs, waitMs: op.waitMs } : { leaseMs };
}

/**
 * The lease of a granted acquire starts at the successful request. Earlier time counts as queueing.
 */
function timesOf(message: ResultMessage): { readonly queuedMs?: number; readonly ttlMs?: number } {
  const { action, outcome, invokedAtNs, completedAtNs, grantedTtlMs, validUntilNs } = message;
  if (action !== 'acquire' || outcome !== 'ok') return {};
  if (grantedTtlMs === undefined || validUntilNs === undefined) return {};
  const untilNs = BigInt(validUntilNs);
  const sentNs = untilNs - BigInt(grantedTtlMs) * 1_000_000n;
  const ms = (ns: bigint): number => Math.max(0, Math.round(Number(ns) / 1e6));
  return { queuedMs: ms(sentNs - BigInt(invokedAtNs)), ttlMs: ms(untilNs - BigInt(completedAtNs)) };
}

function otherLockOf(op: OpMessage | undefined): string | undefined {
  return op === undefined || op.action === 'business' ? undefined : op.lock;
}

/** The history distinguishes effects and checkpoints. All other business steps are writes. */
function actionOf(action: OpMessage['action'], op: OpMessage | undefined): HistoryAction {
  if (action !== 'business') return action;
  if (op?.action !== 'business') return 'write';
  if (op.business === 'relay') return 'effect';
  return op.business === 'effect' || op.business === 'checkpoint' ? op.business : 'write';
}
