/**
 * A connection to an etcd cluster. It uses one member at a time: the first that replies and sees a
 * leader. Reads fail over to another member. A write that may have been applied is never resent.
 * Each call has a deadline.
 */
import {
  FencepostError,
  Interrupted,
  PermissionError,
  TargetError,
} from '../../../base/domain/errors.ts';
import { displayTarget, type Target } from '../../../base/domain/target.ts';
import { untilAborted, neverAborted } from '../../../base/domain/waiting.ts';
import { clientCommonName } from '../../../base/platform/tls-files.ts';
import { statusCall } from './reads.ts';
import { isMemberTrouble, toFencepostError, type ErrorContext } from './errors.ts';
import { callOptions, EtcdMember, readCredentials, type Call } from './member.ts';
import {
  canElect,
  seesLeader,
  unusable,
  withoutStatus,
  type MemberAnswer,
} from './member-answers.ts';
import { IdleCheck } from '../../../base/platform/silent-members.ts';
import { retryWhile } from '../../../base/platform/retry.ts';

export { seesLeader, type MemberAnswer };

export interface EtcdConnectionOptions {
  readonly connectTimeoutMs: number;
  readonly requestTimeoutMs: number;
}

export interface CallHow {
  readonly signal: AbortSignal;
  readonly timeoutMs?: number | undefined;
  /** Fail immediately if the member has no leader. Default: true. */
  readonly requireLeader?: boolean;
}

export interface MemberStream<T> {
  readonly stream: T;
  /**
   * A stream from a silent member looks like one without messages.
   * @throws {FencepostError} unless the stream's member replies and sees a leader
   */
  readonly checkMember: () => Promise<void>;
}

/**
 * Opens a connection and checks that a member with a leader replies.
 * @throws {FencepostError}
 */
export async function openEtcdConnection(options: {
  readonly target: Target;
  readonly requestTimeoutMs: number;
}): Promise<EtcdConnection> {
  const { target, requestTimeoutMs } = options;
  const connection = new EtcdConnection(target, { connectTimeoutMs: 2000, requestTimeoutMs });
  try {
    await connection.read(statusCall, { signal: neverAborted() });
    return connection;
  } catch (error) {
    connection.close();
    throw error;
  }
}

/** Connects on first use. Each backend, lock client and observer has its own. */
export class EtcdConnection {
  readonly display: string;
  readonly #target: Target;
  readonly #options: EtcdConnectionOptions;
  readonly #members: readonly EtcdMember[];
  readonly #idleCheck = new IdleCheck();
  #current: EtcdMember | undefined;
  #connecting: Promise<EtcdMember> | undefined;
  #token: Promise<string | undefined> | undefined;
  #closed = false;

  /** @throws {UsageError} if a TLS file is unreadable */
  constructor(target: Target, options: EtcdConnectionOptions) {
    this.#target = target;
    this.#options = options;
    this.display = displayTarget(target);
    const credentials = target.tls === undefined ? undefined : readCredentials(target.tls);
    this.#members = target.endpoints.map((endpoint) => new EtcdMember(endpoint, credentials));
  }

  /** `host:port` of the member in use, or of the first one before any was used. */
  get member(): string {
    return (this.#current ?? this.#members[0])?.name ?? '';
  }

  /** Without a user name in the target, etcd uses the client certificate's common name. */
  get username(): string | undefined {
    return this.#target.username ?? clientCommonName(this.#target.tls);
  }

  /** Sends a read-only call. Retries on another member or with a new token if that may help. */
  async read<T>(call: Call<T>, how: CallHow): Promise<T> {
    for (let attempt = 1; ; attempt += 1) {
      const member = await this.#connected(how.signal);
      try {
        return await this.#send(member, call, how, 'read');
      } catch (error) {
        const last = attempt > this.#members.length;
        if (!(error instanceof FencepostError) || last || !this.#mayHelp(error, member))
          throw error;
      }
    }
  }

  /**
   * Sends a call once, to a member that has replied before. It may have been applied unless the
   * error is `definite`. If the member fails, the next call uses another. Only a rejected token,
   * which has no effect, causes a new login and one retry.
   */
  async write<T>(call: Call<T>, how: CallHow): Promise<T> {
    for (let signedInAnew = false; ; signedInAnew = true) {
      const member = await this.#connected(how.signal);
      try {
        return await this.#send(member, call, how, 'write');
      } catch (error) {
        if (!(error instanceof FencepostError)) throw error;
        this.#mayHelp(error, member);
        if (signedInAnew || error.code !== 'auth-token-refused') throw error;
      }
    }
  }

  /** Opens a stream on the current member, without a deadline. The signal cancels it. */
  async stream<T>(open: Call<T>, how: CallHow): Promise<MemberStream<T>> {
    const member = await this.#connected(how.signal);
    const token = await this.#signedIn(member, how.signal);
    const { signal, requireLeader = true } = how;
    const options = callOptions({ token, requireLeader, signal, timeoutMs: undefined });
    return {
      stream: await open(member.api(), options),
      checkMember: async () => {
        const answer = await this.#queryStatus(member, signal);
        if (seesLeader(answer)) return;
        const error = unusable(this.display, [answer]);
        this.#mayHelp(error, member);
        throw error;
      },
    };
  }

  /** Queries every member's status within the connect timeout. Errors are returned per member. */
  async queryAll(signal: AbortSignal): Promise<readonly MemberAnswer[]> {
    return Promise.all(this.#members.map((member) => this.#queryStatus(member, signal)));
  }

  /** Sends a read-only call to every member. Returns results and errors in target order. */
  async each<T>(call: Call<T>, how: CallHow): Promise<readonly (T | FencepostError)[]> {
    return Promise.all(
      this.#members.map((member) =>
        this.#send(member, call, how, 'read').catch((error: unknown) => {
          if (error instanceof FencepostError && !how.signal.aborted) return error;
          throw error;
        }),
      ),
    );
  }

  /** Converts a stream error to a `FencepostError`. */
  translate(error: unknown, doing: ErrorContext['doing'] = 'read'): FencepostError {
    return toFencepostError(error, this.#context(this.member, doing, 0));
  }

  /** Idempotent. Calls in flight end with an error. */
  close(): void {
    this.#closed = true;
    for (const member of this.#members) member.close();
  }

  /**
   * Discards the member or token that caused the failure.
   * @returns whether a retry may help
   */
  #mayHelp(error: FencepostError, member: EtcdMember): boolean {
    if (error.code === 'auth-token-refused') {
      this.#token = undefined;
      return true;
    }
    if (!isMemberTrouble(error) || this.#members.length === 1) return false;
    if (this.#current === member) this.#current = undefined;
    return true;
  }

  async #connected(signal: AbortSignal): Promise<EtcdMember> {
    if (signal.aborted) throw new Interrupted();
    if (this.#closed) {
      throw new TargetError(`fencepost has already closed its connection to ${this.display}`, {
        code: 'closed',
        definite: true,
      });
    }
    // A write is sent only once, so it must not go to a member that has closed the connection.
    if (this.#members.length > 1 && this.#current?.isConnected === false) this.#current = undefined;
    const current = this.#current;
    if (current !== undefined && this.#members.length === 1) return current;
    // Callers share the selection, so no single caller may abort it.
    this.#connecting ??= (current === undefined ? this.#choose() : this.#recheck(current))
      .then((member) => (this.#current = member))
      .finally(() => {
        this.#connecting = undefined;
      });
    return untilAborted(this.#connecting, signal, {});
  }

  /** Leaves a member that went silent or lost its leader while the connection was idle. */
  async #recheck(current: EtcdMember): Promise<EtcdMember> {
    const found = await this.#idleCheck.replacement(
      async () => seesLeader(await this.#queryStatus(current, neverAborted())),
      async () => (this.#closed ? undefined : this.#firstUsable()),
    );
    return found instanceof EtcdMember ? found : current;
  }

  /** Waits up to one request timeout for an election. */
  async #choose(): Promise<EtcdMember> {
    const found = await retryWhile(
      async () => (this.#closed ? [] : this.#firstUsable()),
      (result) => Array.isArray(result) && canElect(result),
      this.#options.requestTimeoutMs,
    );
    if (Array.isArray(found)) throw unusable(this.display, found);
    this.#idleCheck.noteReply();
    return found;
  }

  /** The first member that replies and sees a leader, or else every member's answer. */
  #firstUsable(): Promise<EtcdMember | MemberAnswer[]> {
    return new Promise((resolve, reject) => {
      const queries = this.#members.map(async (member) => {
        const answer = await this.#queryStatus(member, neverAborted());
        if (seesLeader(answer)) resolve(member);
        return answer;
      });
      Promise.all(queries).then(resolve, reject);
    });
  }

  async #queryStatus(member: EtcdMember, signal: AbortSignal): Promise<MemberAnswer> {
    const timeoutMs = this.#options.connectTimeoutMs;
    const setup = { token: undefined, requireLeader: false, signal, timeoutMs };
    try {
      const status = await statusCall(member.api(), callOptions(setup));
      return { member: member.name, status, error: undefined };
    } catch (cause) {
      const error = toFencepostError(cause, this.#context(member.name, 'connect', timeoutMs));
      if (error instanceof PermissionError && this.#target.username !== undefined)
        return this.#queryStatusAsUser(member, this.#target.username, signal);
      return withoutStatus(member, error);
    }
  }

  /**
   * etcd 3.6 requires a token for Status. Each member gets its own login: a shared one would fail
   * for all members if it went to a member without a leader.
   */
  async #queryStatusAsUser(
    member: EtcdMember,
    username: string,
    signal: AbortSignal,
  ): Promise<MemberAnswer> {
    const timeoutMs = this.#options.connectTimeoutMs;
    try {
      const login = this.#signIn(member, username, this.#target.password?.reveal());
      const token = await untilAborted(login, signal, {});
      this.#token ??= login;
      const status = await statusCall(
        member.api(),
        callOptions({ token, requireLeader: false, signal, timeoutMs }),
      );
      return { member: member.name, status, error: undefined };
    } catch (cause) {
      return withoutStatus(
        member,
        toFencepostError(cause, this.#context(member.name, 'connect', timeoutMs)),
      );
    }
  }

  async #send<T>(
    member: EtcdMember,
    call: Call<T>,
    how: CallHow,
    doing: 'read' | 'write',
  ): Promise<T> {
    const token = await this.#signedIn(member, how.signal);
    const { signal, requireLeader = true } = how;
    if (signal.aborted) throw new Interrupted();
    const timeoutMs = how.timeoutMs ?? this.#options.requestTimeoutMs;
    try {
      const options = callOptions({ token, requireLeader, signal, timeoutMs });
      const reply = await call(member.api(), options);
      if (member === this.#current) this.#idleCheck.noteReply();
      return reply;
    } catch (cause) {
      throw toFencepostError(cause, this.#context(member.name, doing, timeoutMs));
    }
  }

  /** Returns the auth token, or undefined if authentication is not in use. */
  #signedIn(member: EtcdMember, signal: AbortSignal): Promise<string | undefined> {
    const { username, password } = this.#target;
    if (username === undefined) return Promise.resolve(undefined);
    this.#token ??= this.#signIn(member, username, password?.reveal()).catch((error: unknown) => {
      this.#token = undefined;
      throw error;
    });
    return untilAborted(this.#token, signal, {});
  }

  async #signIn(
    member: EtcdMember,
    name: string,
    password: string | undefined,
  ): Promise<string | undefined> {
    const timeoutMs = this.#options.requestTimeoutMs;
    // Callers share the login, so no single caller may abort it.
    const setup = { token: undefined, requireLeader: true, signal: neverAborted(), timeoutMs };
    try {
      const request = { name, password: password ?? '' };
      return (await member.api().auth.authenticate(request, callOptions(setup))).token;
    } catch (cause) {
      // Ignore the credentials if authentication is disabled.
      if (cause instanceof Error && cause.message.includes('authentication is not enabled')) {
        return undefined;
      }
      const error = toFencepostError(cause, this.#context(member.name, 'connect', timeoutMs));
      throw password === undefined && error.code === 'wrong-password'
        ? passwordNeeded(this.display)
        : error;
    }
  }

  #context(member: string, doing: ErrorContext['doing'], timeoutMs: number): ErrorContext {
    return { display: this.display, member, doing, username: this.#target.username, timeoutMs };
  }
}

function passwordNeeded(display: string): PermissionError {
  return new PermissionError(`${display} requires a password, and none was given`, {
    code: 'password-needed',
    hint: 'the word before the @ is the user name; set FENCEPOST_PASSWORD, or use --password-file FILE',
    definite: true,
  });
}
