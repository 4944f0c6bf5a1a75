/**
 * A lock without a fence of its own, and a fencing token from the database of the resource: drawn
 * after each grant, and worth something only when it was drawn while the lease still ran. So every
 * token of an earlier grant is smaller, also when the lock service forgot that grant.
 */
import type { FencingToken } from '../../domain/lock/fence.ts';
import type { AcquireRequest, Grant, LockClient, Reply } from '../protocol/protocol.ts';
import type { ResourceClient } from '../resource/resource-client.ts';

/** The next token of `lock` from the database behind `resource`; undefined: none is known. */
export async function drawFence(
  resource: ResourceClient,
  requestId: string,
  lock: string,
): Promise<FencingToken | undefined> {
  const answer = await resource.draw({ kind: 'draw', requestId, subject: lock });
  if (answer.outcome !== 'ok' || !('fence' in answer.reply)) return undefined;
  return BigInt(answer.reply.fence);
}

/** `client` with tokens drawn from the database behind `resource`. */
export function withDrawnFence(client: LockClient, resource: ResourceClient): LockClient {
  let drawn = 0;
  const draw = async (
    { lock }: AcquireRequest,
    reply: Reply<{ grant: Grant }>,
  ): Promise<Reply<{ grant: Grant }>> => {
    if (reply.outcome !== 'ok') return reply;
    drawn += 1;
    const fence = await drawFence(resource, `${reply.grant.owner}/draw-${drawn}`, lock);
    // The lock is held and no token is known: who works on without one is not kept out later.
    const without = (code: string): Reply<never> => ({ outcome: 'unknown', code });
    if (fence === undefined) return without('fence-not-drawn');
    const { validUntilNs } = reply.grant;
    if (process.hrtime.bigint() > validUntilNs) return without('fence-too-late');
    return { ...reply, grant: { ...reply.grant, fence } };
  };
  return {
    acquire: async (request) => draw(request, await client.acquire(request)),
    confirm: async (request) => draw(request, await client.confirm(request)),
    // The servers know nothing of the token.
    renew: (lock, grant, leaseMs) => client.renew(lock, bare(grant), leaseMs),
    release: (lock, grant) => client.release(lock, bare(grant)),
    onLost: (listener) => {
      client.onLost(listener);
    },
    close: () => client.close(),
  };
}

function bare(grant: Grant): Grant {
  return { ...grant, fence: undefined };
}
