/**
 * A ZooKeeper session as the lease of one grant. It is valid for its timeout from when the last
 * answered request was sent, and is not renewed automatically. A new connection resumes the same
 * session. A reply from a partitioned follower does not prove that the session is alive, so safety
 * depends on the fencing token.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { NodeError, ifPresent } from '../client/errors.ts';
import { isConnectionLost, isSessionExpired, sessionExpired } from '../client/answers.ts';
import { attach, servingMember } from '../client/attach.ts';
import type { LeanConnection, WatchEvent } from '../client/connection.ts';
import { TargetError, expectedError } from '../../../base/domain/errors.ts';
import { displayTarget, type Endpoint, type Target } from '../../../base/domain/target.ts';
import type { ProtocolContext } from '../../../chaos/protocol/protocol.ts';
import { IdleCheck, noteSilence } from '../../../base/platform/silent-members.ts';

/** The delay between reconnection attempts. */
const pauseMs = 100;

interface LeaseContext extends Pick<ProtocolContext, 'target' | 'requestTimeoutMs'> {
  /** The session owns no nodes, so a new one replaces it if it expires. */
  readonly isReplaceable?: boolean;
}

export class LeaseSession {
  readonly #context: LeaseContext;
  readonly #idleCheck = new IdleCheck();
  readonly #onLost: (reason: string) => void;
  #connection: LeanConnection;
  #attaching: Promise<LeanConnection> | undefined;
  #heardNs: bigint;
  #expired = false;
  #ended = false;
  #lost: string | undefined;
  /** The node whose loss the holder is notified of. */
  #guarded: string | undefined;
  #lossTimer: NodeJS.Timeout | undefined;
  #connections = 0;
  readonly #wakers = new Set<() => void>();
  readonly #eventListeners: ((event: WatchEvent) => void)[] = [];

  private constructor(
    context: LeaseContext,
    connection: LeanConnection,
    heardNs: bigint,
    onLost: (reason: string) => void,
  ) {
    this.#context = context;
    this.#idleCheck.noteReply();
    this.#connection = connection;
    this.#heardNs = heardNs;
    this.#onLost = onLost;
    this.#follow(connection);
  }

  /**
   * Begins a session.
   * @param onLost called at most once after `guard`
   * @throws {FencepostError} as `attach` does
   */
  static async open(
    context: LeaseContext,
    leaseMs: number,
    onLost: (reason: string) => void = () => undefined,
  ): Promise<LeaseSession> {
    const sentNs = process.hrtime.bigint();
    const request = { ...context, requestedTimeoutMs: leaseMs };
    return new LeaseSession(context, await attach(request), sentNs, onLost);
  }

  get id(): bigint {
    return this.#connection.session.id;
  }

  get member(): Endpoint {
    return this.#connection.member;
  }

  /** The negotiated session timeout, at least two server ticks. */
  get timeoutMs(): number {
    return this.#connection.sessionTimeoutMs;
  }

  /** The earliest possible expiry, in process.hrtime ns. */
  get validUntilNs(): bigint {
    return this.#heardNs + BigInt(this.timeoutMs) * 1_000_000n;
  }

  /** Once the lease has run out locally, reconnects if necessary to check for expiry. */
  async hasRunOut(): Promise<boolean> {
    if (process.hrtime.bigint() < this.validUntilNs) return false;
    await this.#attached().catch(expectedError);
    return this.#expired;
  }

  /** Why the holder was notified that it lost the lock, if it was. */
  get lost(): string | undefined {
    return this.#lost;
  }

  /**
   * Sends one request, reconnecting first if necessary.
   * @throws {FencepostError} `session-expired`, or the request's error
   */
  async use<T>(request: (connection: LeanConnection) => Promise<T>): Promise<T> {
    await this.#leaveSilentMember();
    const connection = await this.#attached();
    const sentNs = process.hrtime.bigint();
    try {
      const value = await request(connection);
      this.#heard(sentNs);
      return value;
    } catch (error) {
      if (error instanceof NodeError) this.#heard(sentNs);
      if (isSessionExpired(error)) this.#expire();
      throw error;
    }
  }

  /**
   * Notifies the holder if the node is deleted, the session ends or the service is unreachable for
   * a whole timeout.
   */
  guard(path: string): void {
    this.#guarded = path;
    this.#lost = undefined;
    this.#armLossTimer();
  }

  /** Stops loss notifications, as before a release. */
  unguard(): void {
    this.#guarded = undefined;
    clearTimeout(this.#lossTimer);
  }

  lose(reason: string): void {
    if (this.#guarded === undefined) return;
    this.unguard();
    this.#lost = reason;
    this.#onLost(reason);
  }

  /** The number of connections so far. A reconnect discards all watches. */
  get connections(): number {
    return this.#connections;
  }

  /** Every watch event of every connection. */
  onEvent(listener: (event: WatchEvent) => void): void {
    this.#eventListeners.push(listener);
  }

  /**
   * Pings three times per session timeout.
   * @returns a function that stops the pings
   */
  keepAlive(): () => void {
    const timer = setInterval(() => {
      // A persistent failure is reported by the next request.
      this.use((connection) => connection.ping()).catch(expectedError);
    }, this.timeoutMs / 3);
    return () => {
      clearInterval(timer);
    };
  }

  /**
   * Retries after connection loss, as in an election, until `deadlineMs` (`performance.now()`) or
   * the end of the session. `read` must have no side effects.
   */
  async persist<T>(read: () => Promise<T>, deadlineMs: number): Promise<T> {
    for (;;) {
      try {
        return await read();
      } catch (error) {
        const late = performance.now() >= deadlineMs;
        const over = this.#ended || process.hrtime.bigint() >= this.validUntilNs;
        if (late || over || !isConnectionLost(error)) throw error;
        await sleep(pauseMs);
      }
    }
  }

  /**
   * Waits up to `waitMs` for a watch event or a disconnect. Returns immediately if the node does
   * not exist.
   */
  async watchFor(path: string, waitMs: number): Promise<void> {
    let wake: () => void = () => undefined;
    const sign = new Promise<void>((resolve) => {
      wake = resolve;
    });
    this.#wakers.add(wake);
    const timer = setTimeout(wake, waitMs);
    try {
      const node = await ifPresent(this.use((connection) => connection.getData(path, true)));
      if (node !== undefined) await sign;
    } finally {
      clearTimeout(timer);
      this.#wakers.delete(wake);
    }
  }

  /** Closes the session on the server if connected. Otherwise, lets it expire. */
  async close(): Promise<void> {
    this.unguard();
    try {
      if (!this.#connection.closed) await this.#connection.closeSession();
    } catch (error) {
      expectedError(error);
    } finally {
      this.drop();
    }
  }

  /** Disconnects and lets the session expire. Idempotent. */
  drop(): void {
    this.unguard();
    this.#ended = true;
    this.#connection.drop('closed');
  }

  async #leaveSilentMember(): Promise<void> {
    const connection = this.#connection;
    if (connection.closed || this.#context.target.endpoints.length === 1) return;
    const member = await this.#idleCheck.replacement(
      async () => (await connection.ping().catch(expectedError)) === undefined,
      async () => (connection.closed ? undefined : servingMember(this.#context, connection.member)),
    );
    if (member === undefined || member === connection.member) return;
    noteSilence(connection.member, true);
    connection.drop('the member does not answer');
  }

  #attached(): Promise<LeanConnection> {
    const { target } = this.#context;
    if (this.#expired) return Promise.reject(sessionExpired(target));
    if (this.#ended) return Promise.reject(leftAlone(target));
    if (this.#attaching === undefined && !this.#connection.closed) {
      return Promise.resolve(this.#connection);
    }
    this.#attaching ??= this.#attachAgain().finally(() => {
      this.#attaching = undefined;
    });
    return this.#attaching;
  }

  async #attachAgain(): Promise<LeanConnection> {
    const { session, lastZxid } = this.#connection;
    const sentNs = process.hrtime.bigint();
    try {
      const request = { ...this.#context, session, requestedTimeoutMs: this.timeoutMs, lastZxid };
      this.#connection = await attach(request).catch((error: unknown) => {
        if (!isSessionExpired(error) || this.#context.isReplaceable !== true) throw error;
        return attach({ ...request, session: undefined });
      });
    } catch (error) {
      if (isSessionExpired(error)) this.#expire();
      throw error;
    }
    if (this.#ended) this.#connection.drop('closed');
    this.#follow(this.#connection);
    this.#heard(sentNs);
    if (this.#guarded !== undefined) await this.#watch(this.#connection, this.#guarded);
    return this.#connection;
  }

  #follow(connection: LeanConnection): void {
    this.#connections += 1;
    connection.onEvent((event) => {
      const { type, path } = event;
      this.#wake();
      for (const listener of this.#eventListeners) listener(event);
      if (path !== this.#guarded) return;
      if (type === 'deleted') this.lose(`${path} was deleted`);
      // A write consumed the watch, so set it again.
      else this.#watch(connection, path).catch(expectedError);
    });
    connection.onClosed((byUs) => {
      this.#wake();
      if (this.#ended || this.#guarded === undefined) return;
      if (byUs) this.#loseIfLate();
      else void this.#reconnect();
    });
  }

  /**
   * Waits first, as other ZooKeeper clients do. A member that is still closing the session accepts
   * the connection, and then drops its requests without a reply.
   */
  async #reconnect(): Promise<void> {
    await sleep(pauseMs);
    if (this.#guarded === undefined) return;
    await this.#attached().catch((error: unknown) => {
      expectedError(error);
      this.#loseIfLate();
    });
  }

  async #watch(connection: LeanConnection, path: string): Promise<void> {
    const stat = await connection.exists(path, true);
    if (stat === undefined && path === this.#guarded) this.lose(`${path} is gone`);
  }

  #wake(): void {
    for (const wake of [...this.#wakers]) wake();
  }

  #heard(sentNs: bigint): void {
    this.#idleCheck.noteReply();
    if (sentNs > this.#heardNs) this.#heardNs = sentNs;
    if (this.#guarded !== undefined) this.#armLossTimer();
  }

  #armLossTimer(): void {
    clearTimeout(this.#lossTimer);
    const leftMs = Number(this.validUntilNs - process.hrtime.bigint()) / 1e6;
    this.#lossTimer = setTimeout(
      () => {
        if (this.#connection.closed) this.#loseIfLate();
      },
      Math.max(0, leftMs) + 1,
    );
  }

  /** Reports a loss if a disconnected session has had no reply for a whole timeout. */
  #loseIfLate(): void {
    if (process.hrtime.bigint() < this.validUntilNs) {
      // Timers use the event loop's cached time, so they can fire early.
      if (this.#guarded !== undefined) this.#armLossTimer();
      return;
    }
    this.lose(`no answer from the service for ${this.timeoutMs} ms`);
  }

  #expire(): void {
    if (this.#context.isReplaceable === true) {
      this.#connection.drop('the session has expired');
      return;
    }
    this.#expired = true;
    this.lose('the session has expired');
  }
}

function leftAlone(target: Target): TargetError {
  return new TargetError(
    `a request was not sent, because fencepost had already closed its connection to ${displayTarget(target)}`,
    {
      code: 'client-closed',
    },
  );
}
