/** Differences between the Redis protocols. They apply on every topology. */
import type { ProtocolFacts } from '../../chaos/protocol/protocol-stage.ts';

const fenced = { repeatedAcquire: 'same-grant', releaseIsSeenAs: 'released' } as const;
// SET NX cannot distinguish a retry from another client, and a plain DEL leaves no trace.
const plain = { repeatedAcquire: 'busy', releaseIsSeenAs: 'removed-early' } as const;

const differences: Readonly<
  Record<string, Pick<ProtocolFacts, 'repeatedAcquire' | 'releaseIsSeenAs'>>
> = {
  'redis-fenced': fenced,
  'redis-set-nx': plain,
  'redis-wait-fenced': fenced,
  'redis-wait': plain,
};

/** @throws {Error} if the protocol is missing from `differences` */
export function redisProtocol(id: string): Omit<ProtocolFacts, 'lab'> {
  const known = differences[id];
  if (known === undefined) throw new Error(`declare how ${id} differs in redis-protocols.ts`);
  return { id, leaseMs: 400, silenceIsSeenAs: 'expired', endsWithinMs: 450, ...known };
}
