/** How the Redis protocols differ, the same on every topology that they run on. */
import type { ProtocolFacts } from '../../chaos/protocol/protocol-stage.ts';

const fenced = { repeatedAcquire: 'same-grant', releaseIsSeenAs: 'released' } as const;
// SET NX cannot tell a repetition from a stranger, and a plain DEL leaves no trace.
const plain = { repeatedAcquire: 'busy', releaseIsSeenAs: 'removed-early' } as const;

const differences: Readonly<
  Record<string, Pick<ProtocolFacts, 'repeatedAcquire' | 'releaseIsSeenAs'>>
> = {
  'redis-fenced': fenced,
  'redis-set-nx': plain,
  'redis-wait-fenced': fenced,
  'redis-wait': plain,
};

/** @throws {Error} for a protocol whose differences nobody has declared */
export function redisProtocol(id: string): Omit<ProtocolFacts, 'lab'> {
  const known = differences[id];
  if (known === undefined) throw new Error(`declare how ${id} differs in redis-protocols.ts`);
  return { id, leaseMs: 400, silenceIsSeenAs: 'expired', endsWithinMs: 450, ...known };
}
