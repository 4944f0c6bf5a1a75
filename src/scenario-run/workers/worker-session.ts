/**
 * The default worker's state: one lock, the latest grant, a renewal timer and at most one active
 * operation. It checks its lease only on request, so that the servers must reject stale operations.
 */
import { stringToText } from '../../base/domain/text.ts';
import {
  splitSteps,
  type Grant,
  type LockClient,
  type Reply,
} from '../../chaos/protocol/protocol.ts';
import type { ResourceClient } from '../../chaos/services/resource/resource-client.ts';
import { CallerDeadline } from './caller-deadline.ts';
import { requestFence } from './drawn-fence.ts';
import { runBusiness } from './worker-business.ts';
import { acquireAs, confirmAs, throughFailover } from './worker-acquire.ts';
import { workerMutationOf, type WorkerMutation } from './worker-mutations.ts';
import type {
  BusinessOp,
  InitMessage,
  OpMessage,
  ParkPoint,
  WorkerMessage,
} from './worker-protocol.ts';
import {
  type Body,
  isNotOwner,
  nowNs,
  tokens,
  answerOf,
  taken,
  failure,
} from './worker-answers.ts';

export class WorkerSession {
  readonly #init: InitMessage;
  readonly #client: LockClient;
  readonly #resource: ResourceClient;
  readonly #emit: (message: WorkerMessage) => void;
  readonly #mutation: WorkerMutation | undefined;
  readonly #caller: CallerDeadline;
  #grant: Grant | undefined;
  /** Grants of secondary locks, by name. */
  readonly #others = new Map<string, Grant>();
  #validUntilMs = 0;
  /** Why the grant ended. Undefined until the worker learns of that. */
  #lost: string | undefined;
  #active: OpMessage | undefined;
  #resume: (() => void) | undefined;
  #timer: NodeJS.Timeout | undefined;
  #renewals = 0;
  /** The number of automatic renewals since the latest grant. */
  #renewalsOfGrant = 0;
  /** The automatic or requested renewal in flight. Only one runs at a time. */
  #renewing: Promise<void> | undefined;

  constructor(
    init: InitMessage,
    client: LockClient,
    resource: ResourceClient,
    emit: (message: WorkerMessage) => void,
  ) {
    this.#init = init;
    this.#client = client;
    this.#resource = resource;
    this.#emit = emit;
    this.#mutation = workerMutationOf(init.mutation);
    this.#caller = new CallerDeadline(init.caller);
    client.onLost((lock, reason) => {
      if (lock === init.lock) this.#reportLost(reason);
    });
  }

  /** Runs one operation. Resolves after its result is emitted. */
  async run(op: OpMessage): Promise<void> {
    if (this.#active !== undefined) {
      this.#notSent(op, 'worker-busy', `operation ${this.#active.id} is not finished`);
      return;
    }
    this.#active = op;
    try {
      await this.#perform(op);
    } finally {
      this.#active = undefined;
    }
  }

  /** Lets the parked operation `id` continue; ignored when that one is not parked. */
  go(id: string): void {
    if (id !== this.#active?.id) return;
    const resume = this.#resume;
    this.#resume = undefined;
    resume?.();
  }

  /** Called by a broken lock client that takes two requests for one step. */
  async betweenRequests(): Promise<void> {
    if (this.#active !== undefined) await this.#park(this.#active, 'between-requests');
  }

  /**
   * Parks before the first request. `between-requests` also parks here unless the step is split.
   */
  async #beforeSend(op: OpMessage): Promise<void> {
    await this.#park(op, 'before-send');
    const split = Object.entries(splitSteps).find(([role]) => role === this.#init.mutation)?.[1];
    if (split !== op.action) await this.#park(op, 'between-requests');
  }

  async #perform(op: OpMessage): Promise<void> {
    if (op.action === 'business') return this.#business(op);
    if (op.lock !== undefined) return this.#otherLock(op, op.lock);
    if (op.action === 'acquire' || op.action === 'confirm') return this.#take(op);
    const grant = this.#grant;
    if (grant === undefined) {
      this.#notSent(op, 'no-grant', 'this worker never acquired the lock');
      return;
    }
    await this.#beforeSend(op);
    if (op.action === 'renew') {
      while (this.#renewing !== undefined) await this.#renewing;
      await this.#renew(op.id, grant, false);
      // The next automatic renewal is due one interval after this one.
      return void this.#timer?.refresh();
    }
    await this.#park(op, 'before-release');
    this.#stopTimer();
    const invokedAtNs = this.#invoked(op.id, op.action, false, grant);
    const reply = await this.#release(this.#init.lock, grant);
    if (reply.outcome === 'ok') this.#lost = 'released';
    this.#result(op.id, op.action, false, invokedAtNs, { ...failure(reply), ...tokens(grant) });
    if (isNotOwner(reply)) this.#reportLost('the release was refused: not-owner');
  }

  #release(lock: string, grant: Grant): Promise<Reply<object>> {
    return throughFailover(() => this.#client.release(lock, grant), this.#init.requestTimeoutMs);
  }

  async #take(op: OpMessage & { action: 'acquire' | 'confirm' }): Promise<void> {
    const owner = stringToText(op.owner);
    await this.#beforeSend(op);
    const invokedAtNs = this.#invoked(op.id, op.action, false, { owner, fence: undefined });
    const { lock, leaseMs } = this.#init;
    const request = { lock, owner, leaseMs, waitMs: op.waitMs };
    const ask = op.action === 'acquire' ? acquireAs : confirmAs;
    const reply = await ask(this.#mutation, this.#client, request, this.#init.requestTimeoutMs);
    const completedAtNs = nowNs();
    this.#caller.answered(BigInt(invokedAtNs), answerOf(reply), completedAtNs);
    if (reply.outcome === 'ok') {
      this.#keep(this.#counted(reply.grant, completedAtNs));
      this.#lost = undefined;
      this.#startTimer();
      await this.#park(op, 'after-acquire');
    } else if (reply.outcome === 'unknown') this.#enterUnconfirmed(owner, invokedAtNs);
    this.#result(op.id, op.action, false, invokedAtNs, taken(reply, op.owner), completedAtNs);
  }

  /** Acquires or releases a secondary lock. */
  async #otherLock(op: Exclude<OpMessage, BusinessOp>, lock: string): Promise<void> {
    await this.#beforeSend(op);
    if ('owner' in op) {
      const owner = stringToText(op.owner);
      const { leaseMs } = this.#init;
      const invokedAtNs = this.#invoked(op.id, op.action, false, { owner, fence: undefined });
      const request = { lock, owner, leaseMs, waitMs: op.waitMs };
      const reply = await acquireAs(
        this.#mutation,
        this.#client,
        request,
        this.#init.requestTimeoutMs,
      );
      if (reply.outcome === 'ok') this.#others.set(lock, reply.grant);
      this.#result(op.id, op.action, false, invokedAtNs, taken(reply, op.owner));
      return;
    }
    const grant = this.#others.get(lock);
    if (grant === undefined) {
      this.#notSent(op, 'no-grant', 'this worker never acquired that lock');
      return;
    }
    const invokedAtNs = this.#invoked(op.id, op.action, false, grant);
    const reply = await this.#release(lock, grant);
    this.#result(op.id, op.action, false, invokedAtNs, { ...failure(reply), ...tokens(grant) });
  }

  /**
   * Applies the `deadline-from-reply` mutation. The correct deadline starts at the first request.
   */
  #counted(grant: Grant, repliedAtNs: bigint): Grant {
    if (this.#mutation !== 'deadline-from-reply') return grant;
    const { grantedTtlMs } = grant;
    return { ...grant, validUntilNs: repliedAtNs + BigInt(Math.round(grantedTtlMs)) * 1_000_000n };
  }

  #isOver({ validUntilNs }: Grant): boolean {
    const byWallClock = this.#mutation === 'deadline-by-wall-clock';
    return byWallClock ? Date.now() > this.#validUntilMs : nowNs() > validUntilNs;
  }

  /** Returns the reason not to start work, if any. */
  #doubt(grant: Grant): string | undefined {
    if (this.#lost !== undefined) return this.#lost;
    if (this.#isOver(grant)) return 'past its deadline';
    return this.#mutation === 'begins-too-late' ? undefined : this.#caller.doubt(nowNs());
  }

  /** Stores the grant, and its wall clock deadline for the `deadline-by-wall-clock` mutation. */
  #keep(grant: Grant): void {
    this.#grant = grant;
    this.#validUntilMs = Date.now() + Number(grant.validUntilNs - nowNs()) / 1e6;
  }

  #enterUnconfirmed(owner: Grant['owner'], invokedAtNs: string): void {
    if (this.#mutation !== 'enters-without-confirmation') return;
    const { lock, leaseMs } = this.#init;
    const validUntilNs = BigInt(invokedAtNs) + BigInt(leaseMs) * 1_000_000n;
    const believed = { owner, fence: undefined, grantedTtlMs: leaseMs, validUntilNs, record: lock };
    this.#keep(believed);
    this.#lost = undefined;
  }

  async #business(op: BusinessOp): Promise<void> {
    const bare = op.bypass === true || op.business === 'relay';
    const grant = bare ? await this.#noGrant(op) : this.#grant;
    if (grant === undefined) {
      this.#notSent(op, 'no-grant', 'this worker never acquired the lock');
      return;
    }
    const doubt = op.selfCheck === true ? this.#doubt(grant) : undefined;
    if (doubt !== undefined) {
      this.#notSent(op, 'self-check', doubt);
      return;
    }
    await this.#park(op, 'before-send');
    const invokedAtNs = this.#invoked(op.id, op.action, false, grant);
    const { workerId } = this.#init;
    const body = await runBusiness(op, grant, workerId, this.#resource, (point) =>
      this.#park(op, point),
    );
    this.#result(op.id, op.action, false, invokedAtNs, { ...body, ...tokens(grant) });
  }

  /**
   * A placeholder grant for work without the lock. It has a token only if the resource issues them.
   */
  async #noGrant({ id }: BusinessOp): Promise<Grant> {
    const { workerId, lock, fence: from } = this.#init;
    const owner = stringToText(`${workerId}.bypass`);
    const fence =
      from === 'resource' ? await requestFence(this.#resource, `${id}/draw`, lock) : undefined;
    return { owner, fence, grantedTtlMs: 0, validUntilNs: nowNs(), record: lock };
  }

  #renew(id: string, grant: Grant, automatic: boolean): Promise<void> {
    const renewal = this.#queryRenewal(id, grant, automatic).finally(() => {
      this.#renewing = undefined;
    });
    this.#renewing = renewal;
    return renewal;
  }

  async #queryRenewal(id: string, grant: Grant, automatic: boolean): Promise<void> {
    const invokedAtNs = this.#invoked(id, 'renew', automatic, grant);
    const { lock, leaseMs, requestTimeoutMs } = this.#init;
    // The timer repeats an automatic renewal.
    const retryMs = automatic ? 0 : requestTimeoutMs;
    const reply = await throughFailover(() => this.#client.renew(lock, grant, leaseMs), retryMs);
    // Compare owners: an automatic renewal may have replaced the grant object.
    const current = this.#grant?.owner === grant.owner;
    let body: Body = { ...failure(reply), ...tokens(grant) };
    if (reply.outcome === 'ok') {
      const validUntilNs =
        BigInt(invokedAtNs) + BigInt(Math.round(reply.grantedTtlMs)) * 1_000_000n;
      const grantedTtlMs = Math.round(reply.grantedTtlMs);
      if (current) {
        this.#keep(this.#counted({ ...grant, grantedTtlMs, validUntilNs }, nowNs()));
      }
      body = { ...body, grantedTtlMs, validUntilNs: String(validUntilNs) };
    }
    this.#result(id, 'renew', automatic, invokedAtNs, body);
    if (current && isNotOwner(reply)) this.#reportLost('the renewal was refused: not-owner');
  }

  #startTimer(): void {
    this.#stopTimer();
    this.#renewalsOfGrant = 0;
    const { renewEveryMs } = this.#init;
    if (renewEveryMs === null) return;
    this.#timer = setInterval(() => {
      void this.#renewByTimer();
    }, renewEveryMs);
  }

  #stopTimer(): void {
    clearInterval(this.#timer);
    this.#timer = undefined;
  }

  /** One renewal at a time, also when the timer fires late or the server is slow. */
  async #renewByTimer(): Promise<void> {
    if (this.#renewing !== undefined || this.#grant === undefined) return;
    if (this.#renewalsOfGrant === this.#init.renewals) {
      this.#stopTimer();
      return;
    }
    this.#renewals += 1;
    this.#renewalsOfGrant += 1;
    await this.#renew(`${this.#init.workerId}/renew-${this.#renewals}`, this.#grant, true);
  }

  #reportLost(reason: string): void {
    if (this.#lost !== undefined) return;
    this.#lost = reason;
    this.#stopTimer();
    this.#emit({ type: 'lost', lock: this.#init.lock, reason, atNs: String(nowNs()) });
  }

  async #park(op: OpMessage, point: ParkPoint): Promise<void> {
    if (op.park !== point) return;
    await new Promise<void>((resolve) => {
      this.#resume = resolve;
      this.#emit({ type: 'parked', id: op.id, point, atNs: String(nowNs()) });
    });
  }

  /** Emits `invoked` and returns its timestamp. The pipe is written before the socket. */
  #invoked(
    id: string,
    action: OpMessage['action'],
    automatic: boolean,
    grant: Pick<Grant, 'owner' | 'fence'>,
  ): string {
    const atNs = String(nowNs());
    this.#emit({ type: 'invoked', id, action, automatic, atNs, ...tokens(grant) });
    return atNs;
  }

  #result(
    id: string,
    action: OpMessage['action'],
    automatic: boolean,
    invokedAtNs: string,
    body: Body,
    completedAtNs = nowNs(),
  ): void {
    this.#emit({
      type: 'result',
      id,
      action,
      automatic,
      ...body,
      invokedAtNs,
      completedAtNs: String(completedAtNs),
    });
  }

  #notSent(op: OpMessage, code: string, detail: string): void {
    const atNs = nowNs();
    const body = { outcome: 'fail', code, detail } as const;
    this.#result(op.id, op.action, false, String(atNs), body, atNs);
  }
}
