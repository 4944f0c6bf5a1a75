/** Reads the role of a ZooKeeper member with the `srvr` command. */
import type { MemberRole } from '../../../chaos/protocol/system-traits.ts';
import { valueOf } from '../../../domain/known.ts';
import type { Endpoint, Target } from '../../../domain/target.ts';
import { fourLetterWord } from '../client/four-letter-words.ts';

export async function memberRole(
  target: Target,
  member: Endpoint,
  timeoutMs: number,
): Promise<MemberRole> {
  const reply = await fourLetterWord({ ...target, endpoints: [member] }, 0, 'srvr', timeoutMs);
  const mode = /^Mode: (\w+)/m.exec(valueOf(reply) ?? '')?.[1];
  return mode === 'leader' || mode === 'follower' ? mode : undefined;
}
