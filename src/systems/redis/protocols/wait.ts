/**
 * Redis locks with `WAIT`: a grant succeeds only after a replica acknowledges it. A failover can
 * still lose the lock, because a different replica may be promoted.
 */
import { textToBytes } from '../../../base/domain/text.ts';
import type {
  AcquireRequest,
  Grant,
  LockClient,
  LockProtocol,
  ProtocolContext,
  Reply,
} from '../../../chaos/protocol/protocol.ts';
import { runScript } from './client.ts';
import { FencedClient, redisFenced } from './fenced.ts';
import { redisSetNx, SetNxClient } from './set-nx.ts';
import type { TargetConnection, RedisSender } from '../client/outcomes.ts';
import { connectToTarget } from '../client/routing.ts';
import { stringLayout, fencedLayout, type RecordLayout } from '../lock-reader.ts';

/** Replicas that must confirm. */
const confirmations = 1;
const maxWaitMs = 500;

const tooFewReplicas = 'too-few-replicas';
const tooFewAndUnknown = 'too-few-replicas-release-unknown';
const tooFewForRenewal = 'too-few-replicas-renewed';

/** The underlying protocol, and how to access its record. */
interface Base {
  readonly protocol: LockProtocol;
  readonly Client: new (connection: RedisSender, context: ProtocolContext) => LockClient;
  readonly layout: RecordLayout;
}

export const redisWait = waiting('redis-wait', {
  protocol: redisSetNx,
  Client: SetNxClient,
  layout: stringLayout,
});

export const redisWaitFenced = waiting('redis-wait-fenced', {
  protocol: redisFenced,
  Client: FencedClient,
  layout: fencedLayout,
});

function waiting(id: string, base: Base): LockProtocol {
  const { protocol } = base;
  return {
    ...protocol,
    id,
    title: `${protocol.title}; the grant counts when ${confirmations} replica has confirmed it (WAIT)`,
    replicas: confirmations,
    shortfallCodes: [tooFewReplicas, tooFewAndUnknown, tooFewForRenewal],
    async connect(context) {
      return new WaitingClient(await connectToTarget(context), context, base);
    },
  };
}

const touchScript = (readOwner: string): string => `-- fencepost:touch
-- KEYS: lock record. ARGV: owner. Writes the deadline of the record once more, as it is.
-- Returns {'ok'} or {'not-owner'}.
if ${readOwner} ~= ARGV[1] then return {'not-owner'} end
local left = redis.call('PTTL', KEYS[1])
if left <= 0 then return {'not-owner'} end
redis.call('PEXPIRE', KEYS[1], left)
return {'ok'}`;

class WaitingClient implements LockClient {
  readonly #connection: TargetConnection;
  readonly #context: ProtocolContext;
  readonly #base: Base;
  readonly #plain: LockClient;
  readonly #waitMs: number;

  constructor(connection: TargetConnection, context: ProtocolContext, base: Base) {
    this.#connection = connection;
    this.#context = context;
    this.#base = base;
    this.#plain = new base.Client(connection, context);
    this.#waitMs = Math.min(maxWaitMs, Math.floor(context.requestTimeoutMs / 2));
  }

  acquire(request: AcquireRequest): Promise<Reply<{ grant: Grant }>> {
    return this.#confirmed(request, (client) => client.acquire(request));
  }

  confirm(request: AcquireRequest): Promise<Reply<{ grant: Grant }>> {
    return this.#confirmed(request, (client) => client.confirm(request));
  }

  async #confirmed(
    { lock }: AcquireRequest,
    take: (client: LockClient) => Promise<Reply<{ grant: Grant }>>,
  ): Promise<Reply<{ grant: Grant }>> {
    // WAIT covers only writes on the same connection, so it would pass trivially after a reconnect.
    const connection = await this.#connection.pin(this.#base.layout.keyOf(lock));
    const pinned = { send: connection.send, close: () => undefined };
    const reply = await take(new this.#base.Client(pinned, this.#context));
    if (reply.outcome !== 'ok') return reply;
    const replicas = await this.#replicas(connection, lock, reply.grant);
    if (replicas >= confirmations) return reply;
    return this.#giveBack(lock, reply.grant, replicas);
  }

  /** The number of replicas that acknowledged the record, or 0 on failure. */
  async #replicas(
    connection: Pick<RedisSender, 'send'>,
    lock: string,
    grant: Grant,
  ): Promise<number> {
    // An existing grant may have been written on another connection, so touch it on this one.
    const touch = touchScript(this.#base.layout.readOwner);
    const owner = textToBytes(grant.owner);
    const touched = await runScript(connection, touch, [this.#base.layout.keyOf(lock)], [owner]);
    if (touched.outcome !== 'ok' || touched.word !== 'ok') return 0;
    return this.#confirmations(connection);
  }

  async #confirmations(connection: Pick<RedisSender, 'send'>): Promise<number> {
    const reply = await connection.send('WAIT', confirmations, this.#waitMs);
    return reply.outcome === 'ok' && typeof reply.value === 'bigint' ? Number(reply.value) : 0;
  }

  #shortfall(replicas: number): string {
    return `${replicas} of ${confirmations} replicas confirmed within ${this.#waitMs} ms`;
  }

  /** Releases a grant that too few replicas acknowledged. If that fails, the outcome is unknown. */
  async #giveBack(lock: string, grant: Grant, replicas: number): Promise<Reply<never>> {
    const shortfall = this.#shortfall(replicas);
    const released = await this.#plain.release(lock, grant);
    if (released.outcome === 'ok' || released.code === 'not-owner') {
      return { outcome: 'fail', code: tooFewReplicas, detail: `${shortfall}; released` };
    }
    const detail = `${shortfall}; its release ended ${released.code}`;
    return { outcome: 'unknown', code: tooFewAndUnknown, detail };
  }

  /** The outcome is unknown if only the primary confirms the renewal. */
  async renew(
    lock: string,
    grant: Grant,
    leaseMs: number,
  ): Promise<Reply<{ grantedTtlMs: number }>> {
    const connection = await this.#connection.pin(this.#base.layout.keyOf(lock));
    const pinned = { send: connection.send, close: () => undefined };
    const reply = await new this.#base.Client(pinned, this.#context).renew(lock, grant, leaseMs);
    if (reply.outcome !== 'ok') return reply;
    const replicas = await this.#confirmations(connection);
    if (replicas >= confirmations) return reply;
    return { outcome: 'unknown', code: tooFewForRenewal, detail: this.#shortfall(replicas) };
  }

  release(lock: string, grant: Grant): Promise<Reply<object>> {
    return this.#plain.release(lock, grant);
  }

  /** Redis does not notify the holder of an expiry. The holder finds out when a renewal fails. */
  onLost(): void {
    return;
  }

  close(): Promise<void> {
    return this.#plain.close();
  }
}
