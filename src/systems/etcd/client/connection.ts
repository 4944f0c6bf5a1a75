/**
 * A connection to an etcd cluster. One member at a time is in use: the first that answers and sees a
 * leader. A read goes to another member when this one fails; a write that the cluster may have taken
 * is never sent again. Each call has a deadline.
 */
import { setMaxListeners } from 'node:events';
import {
  FencepostError,
  Interrupted,
  PermissionError,
  TargetError,
} from '../../../domain/errors.ts';
import { displayTarget, type Target } from '../../../domain/target.ts';
import { untilAborted } from '../../../domain/waiting.ts';
import { clientCommonName } from '../../../platform/tls-files.ts';
import { statusCall, type MemberStatus } from './reads.ts';
import { isMemberTrouble, toFencepostError, type ErrorContext } from './errors.ts';
import { callOptions, Member, readCredentials, type Call } from './member.ts';

export interface ConnectionOptions {
  readonly connectTimeoutMs: number;
  readonly requestTimeoutMs: number;
}

export interface CallHow {
  readonly signal: AbortSignal;
  readonly timeoutMs?: number;
  /** Default true: without a leader the call fails at once. */
  readonly requireLeader?: boolean;
}

/** One member's reply to a status request. */
export interface MemberAnswer {
  /** `host:port`. */
  readonly member: string;
  /** Undefined when it answers, but not this question to this user. */
  readonly status: MemberStatus | undefined;
  readonly error: FencepostError | undefined;
}

/** Opens when first used; one per backend, lock client or observer. */
export class EtcdConnection {
  readonly display: string;
  readonly #target: Target;
  readonly #options: ConnectionOptions;
  readonly #members: readonly Member[];
  #current: Member | undefined;
  #connecting: Promise<Member> | undefined;
  #token: Promise<string | undefined> | undefined;
  #closed = false;

  /** @throws {UsageError} on an unreadable TLS file */
  constructor(target: Target, options: ConnectionOptions) {
    this.#target = target;
    this.#options = options;
    this.display = displayTarget(target);
    const credentials = target.tls === undefined ? undefined : readCredentials(target.tls);
    this.#members = target.endpoints.map((endpoint) => new Member(endpoint, credentials));
  }

  /** `host:port` of the member in use, or of the first one before any was used. */
  get member(): string {
    return (this.#current ?? this.#members[0])?.name ?? '';
  }

  /** Without a user name in the target, etcd uses the client certificate's common name. */
  get username(): string | undefined {
    return this.#target.username ?? clientCommonName(this.#target.tls);
  }

  /** Sends a call without effect; on another member, or with a new token, when that may help. */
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
   * Sends a call once. After an error that is not `definite` it may have happened.
   * The member is one that answered before; when it fails, the next call goes to another.
   * Only a refused token, with which nothing was done, is answered by signing in and sending it.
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

  /** Opens a stream on the member in use; it lives until its end, an error or the signal. */
  async stream<T>(open: Call<T>, how: CallHow): Promise<T> {
    const member = await this.#connected(how.signal);
    const token = await this.#signedIn(member, how.signal);
    const { signal, requireLeader = true } = how;
    return open(member.api(), callOptions({ token, requireLeader, signal, timeoutMs: undefined }));
  }

  /** Queries every member for its status, each with the deadline of connecting. Never fails as a whole. */
  async queryAll(signal: AbortSignal): Promise<readonly MemberAnswer[]> {
    return Promise.all(this.#members.map((member) => this.#queryStatus(member, signal)));
  }

  /** Sends a call without effect to every member, in the order of the target. Never fails as a whole. */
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

  /** Turns what a stream reports into our errors. */
  translate(error: unknown, doing: ErrorContext['doing'] = 'read'): FencepostError {
    return toFencepostError(error, this.#context(this.member, doing, 0));
  }

  /** Idempotent. Calls in flight end with an error. */
  close(): void {
    this.#closed = true;
    for (const member of this.#members) member.close();
  }

  /** Forgets the member or the token that a call failed with. @returns whether a retry may help */
  #mayHelp(error: FencepostError, member: Member): boolean {
    if (error.code === 'auth-token-refused') {
      this.#token = undefined;
      return true;
    }
    if (!isMemberTrouble(error) || this.#members.length === 1) return false;
    if (this.#current === member) this.#current = undefined;
    return true;
  }

  async #connected(signal: AbortSignal): Promise<Member> {
    if (signal.aborted) throw new Interrupted();
    if (this.#closed) {
      throw new TargetError(`fencepost has already closed its connection to ${this.display}`, {
        code: 'closed',
        definite: true,
      });
    }
    if (this.#current !== undefined) return this.#current;
    this.#connecting ??= this.#choose().finally(() => {
      this.#connecting = undefined;
    });
    return untilAborted(this.#connecting, signal, {});
  }

  /** The first member that answers and sees a leader; the others are not waited for. */
  async #choose(): Promise<Member> {
    const queries = this.#members.map(async (member) => ({
      member,
      answer: await this.#queryStatus(member, unabortable),
    }));
    const good = queries.map(async (one) => {
      const { member, answer } = await one;
      if (!seesLeader(answer)) throw answer.error ?? noLeader(this.display, member.name);
      return member;
    });
    try {
      this.#current = await Promise.any(good);
      return this.#current;
    } catch {
      // None will do: each one's reason is in its answer.
      throw unusable(
        this.display,
        await Promise.all(queries.map(async (one) => (await one).answer)),
      );
    }
  }

  async #queryStatus(member: Member, signal: AbortSignal): Promise<MemberAnswer> {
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
    member: Member,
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

  async #send<T>(member: Member, call: Call<T>, how: CallHow, doing: 'read' | 'write'): Promise<T> {
    const token = await this.#signedIn(member, how.signal);
    const { signal, requireLeader = true } = how;
    if (signal.aborted) throw new Interrupted();
    const timeoutMs = how.timeoutMs ?? this.#options.requestTimeoutMs;
    try {
      return await call(member.api(), callOptions({ token, requireLeader, signal, timeoutMs }));
    } catch (cause) {
      throw toFencepostError(cause, this.#context(member.name, doing, timeoutMs));
    }
  }

  /** The token of this session; a cluster without users needs none. */
  #signedIn(member: Member, signal: AbortSignal): Promise<string | undefined> {
    const { username, password } = this.#target;
    if (username === undefined) return Promise.resolve(undefined);
    this.#token ??= this.#signIn(member, username, password?.reveal()).catch((error: unknown) => {
      this.#token = undefined;
      throw error;
    });
    return untilAborted(this.#token, signal, {});
  }

  async #signIn(
    member: Member,
    name: string,
    password: string | undefined,
  ): Promise<string | undefined> {
    const timeoutMs = this.#options.requestTimeoutMs;
    const setup = { token: undefined, requireLeader: true, signal: unabortable, timeoutMs };
    try {
      const request = { name, password: password ?? '' };
      return (await member.api().auth.authenticate(request, callOptions(setup))).token;
    } catch (cause) {
      // Users are not switched on: a name and a password are no reason to stop.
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

/** Signing in and choosing a member are shared by callers: one of them may not end it for all. */
const unabortable = new AbortController().signal;
// Every connection that is being made listens to it.
setMaxListeners(0, unabortable);

/** A member that refuses the request is still reachable. */
function withoutStatus({ name }: Member, error: FencepostError): MemberAnswer {
  return {
    member: name,
    status: undefined,
    error: error instanceof PermissionError ? undefined : error,
  };
}

/** Whether a member can be used; one that refuses to tell its status may. */
export function seesLeader({ status, error }: MemberAnswer): boolean {
  return error === undefined && (status === undefined || status.leader !== undefined);
}

function unusable(display: string, answers: readonly MemberAnswer[]): FencepostError {
  const alone = answers.length === 1 ? answers[0] : undefined;
  if (alone?.error !== undefined) return alone.error;
  const answering = answers.filter((one) => one.error === undefined);
  if (answering.length === 0) {
    return new TargetError(
      `cannot reach ${display}: ${answers.map((one) => one.error?.message ?? '').join('; ')}`,
      {
        code: 'target-unreachable',
        hint: 'check that the cluster is running and that these are its client ports',
        definite: true,
      },
    );
  }
  const each = answers.map(({ member, error }) =>
    error === undefined ? `${member} sees no leader` : `${member} does not answer`,
  );
  return new TargetError(`${display} has no leader: ${each.join(', ')}`, {
    code: 'no-leader',
    hint: 'restore a majority of connected members; reads are unreliable until then',
    definite: true,
  });
}

function noLeader(display: string, member: string): TargetError {
  return new TargetError(`${member} of ${display} sees no leader`, {
    code: 'no-leader',
    definite: true,
  });
}

function passwordNeeded(display: string): PermissionError {
  return new PermissionError(`${display} requires a password, and none was given`, {
    code: 'password-needed',
    hint: 'the word before the @ is the user name; set FENCEPOST_PASSWORD, or use --password-file FILE',
    definite: true,
  });
}
