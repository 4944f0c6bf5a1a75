/** The steps that the plain and the fenced Redis lock share. Each step is one script. */
import { pollWhileBusy } from '../../../chaos/protocol/poll.ts';
import {
  type GrantReply,
  betweenRequestsOf,
  type AcquireRequest,
  type Grant,
  type LockClient,
  type MutationRole,
  type ProtocolContext,
  type Reply,
} from '../../../chaos/protocol/protocol.ts';
import type { RedisArgument, RedisSender } from '../client/outcomes.ts';
import { runScript, ttlOf, type ScriptReply } from './client.ts';

type RenewScripts = Record<
  'renew' | 'renewAnyone' | 'renewDroppingTtl' | 'renewReCreating',
  string
>;

/** How a protocol stores a lock. */
export interface LockScripts {
  readonly scripts: RenewScripts & Record<'confirm' | 'release' | 'releaseAnyone', string>;
  readonly keysOf: (lock: string) => readonly string[];
  /** The script arguments that identify a grant. */
  readonly grantArgs: (grant: Grant) => readonly RedisArgument[];
}

export function renewScript(scripts: RenewScripts, mutation: MutationRole | undefined): string {
  if (mutation === 'renew-without-owner-check') return scripts.renewAnyone;
  if (mutation === 'renew-drops-ttl') return scripts.renewDroppingTtl;
  return mutation === 'renew-re-creates' ? scripts.renewReCreating : scripts.renew;
}

/** A grant's validity counts from the time its request was sent. */
export function granted(sentNs: bigint, grant: Omit<Grant, 'validUntilNs'>): GrantReply {
  const validUntilNs = sentNs + BigInt(grant.grantedTtlMs) * 1_000_000n;
  return { outcome: 'ok', grant: { ...grant, validUntilNs } };
}

export abstract class ScriptClient implements LockClient {
  protected abstract readonly layout: LockScripts;
  protected readonly connection: RedisSender;
  protected readonly mutation: MutationRole | undefined;
  protected readonly betweenRequests: () => Promise<void>;
  readonly #random: () => number;

  constructor(connection: RedisSender, context: ProtocolContext) {
    this.connection = connection;
    this.mutation = context.mutation;
    this.betweenRequests = betweenRequestsOf(context);
    this.#random = context.random ?? Math.random;
  }

  abstract acquire(request: AcquireRequest): Promise<GrantReply>;
  abstract confirm(request: AcquireRequest): Promise<GrantReply>;

  async renew(
    lock: string,
    grant: Grant,
    leaseMs: number,
  ): Promise<Reply<{ grantedTtlMs: number }>> {
    const { scripts, grantArgs } = this.layout;
    const script = renewScript(scripts, this.mutation);
    const reply = await this.run(script, lock, [...grantArgs(grant), leaseMs]);
    if (reply.outcome !== 'ok') return reply;
    // The variant that drops the TTL assumes the requested lease, as real clients with this bug do.
    const grantedTtlMs = script === scripts.renewDroppingTtl ? leaseMs : ttlOf(reply.rest[0]);
    return { outcome: 'ok', grantedTtlMs };
  }

  async release(lock: string, grant: Grant): Promise<Reply<object>> {
    const { scripts, grantArgs } = this.layout;
    let script = scripts.release;
    if (this.mutation === 'release-without-owner-check') script = scripts.releaseAnyone;
    if (this.mutation === 'check-then-delete') {
      const owned = await this.run(scripts.confirm, lock, grantArgs(grant));
      if (owned.outcome !== 'ok') return owned;
      await this.betweenRequests();
      script = scripts.releaseAnyone;
    }
    const reply = await this.run(script, lock, grantArgs(grant));
    return reply.outcome === 'ok' ? { outcome: 'ok' } : reply;
  }

  /** Redis does not notify the holder of an expiry. The holder finds out when a renewal fails. */
  onLost(): void {
    return;
  }

  close(): Promise<void> {
    this.connection.close();
    return Promise.resolve();
  }

  protected poll(
    { waitMs }: AcquireRequest,
    attempt: () => Promise<GrantReply>,
  ): Promise<GrantReply> {
    return pollWhileBusy(attempt, waitMs, this.#random);
  }

  /** Runs a script on a lock's keys. Any first word but `ok` means that it refused and wrote nothing. */
  protected async run(
    script: string,
    lock: string,
    args: readonly RedisArgument[],
  ): Promise<ScriptReply> {
    const reply = await runScript(this.connection, script, this.layout.keysOf(lock), args);
    if (reply.outcome !== 'ok' || reply.word === 'ok') return reply;
    const [holder] = reply.rest;
    const detail = typeof holder === 'string' ? { detail: `held by ${holder}` } : {};
    return { outcome: 'fail', code: reply.word, ...detail };
  }
}
