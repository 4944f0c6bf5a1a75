/**
 * Adds fencing tokens from the resource's database to an unfenced lock. A token is requested after
 * each grant and is valid only if it is issued during the lease. Earlier grants therefore have
 * smaller tokens, even if the lock service loses data.
 */
import type { FencingToken } from '../../locks/model/fence.ts';
import type { AcquireRequest, Grant, LockClient, Reply } from '../../chaos/protocol/protocol.ts';
import type { ResourceClient } from '../../chaos/services/resource/resource-client.ts';

/** Requests the next token of `lock` from the resource. Returns undefined on failure. */
export async function requestFence(
  resource: ResourceClient,
  requestId: string,
  lock: string,
): Promise<FencingToken | undefined> {
  const answer = await resource.draw({ kind: 'draw', requestId, subject: lock });
  if (answer.outcome !== 'ok' || !('fence' in answer.reply)) return undefined;
  return BigInt(answer.reply.fence);
}

/** Wraps `client` so that its grants carry tokens from the resource. */
export function withDrawnFence(client: LockClient, resource: ResourceClient): LockClient {
  let drawn = 0;
  const draw = async (
    { lock }: AcquireRequest,
    reply: Reply<{ grant: Grant }>,
  ): Promise<Reply<{ grant: Grant }>> => {
    if (reply.outcome !== 'ok') return reply;
    drawn += 1;
    const fence = await requestFence(resource, `${reply.grant.owner}/draw-${drawn}`, lock);
    // The lock is held without a valid token, so work under it could not be fenced.
    const without = (code: string): Reply<never> => ({ outcome: 'unknown', code });
    if (fence === undefined) return without('fence-not-drawn');
    const { validUntilNs } = reply.grant;
    if (process.hrtime.bigint() > validUntilNs) return without('fence-too-late');
    return { ...reply, grant: { ...reply.grant, fence } };
  };
  return {
    acquire: async (request) => draw(request, await client.acquire(request)),
    confirm: async (request) => draw(request, await client.confirm(request)),
    // The lock servers do not store the token.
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
