/** The other ephemeral nodes of the holder's session, as the members' `dump` lists them. */
import { known, partial, unknown, type Known } from '../../../domain/known.ts';
import type { LockSnapshot } from '../../../domain/lock/lock.ts';
import type { Target } from '../../../domain/target.ts';
import { stringToText, type Text } from '../../../domain/text.ts';
import { queryAdminServer } from '../client/admin-server.ts';
import { fourLetterWord } from '../client/four-letter-words.ts';
import { toSessionId } from '../client/members.ts';
import { readIdentity } from './identity.ts';

/** Further nodes are only counted. */
const shown = 20;

/** Adds the session's other ephemeral nodes to the lease. */
export async function withSharedSession(
  { target, timeoutMs }: { readonly target: Target; readonly timeoutMs: number },
  snapshot: LockSnapshot,
  chroot: string,
): Promise<LockSnapshot> {
  const { lease } = snapshot;
  if (lease.kind !== 'session' || snapshot.identity === undefined) return snapshot;
  const all = await readEphemerals(target, BigInt(lease.sessionId), timeoutMs);
  const own = chroot + readIdentity(snapshot.identity).path;
  return { ...snapshot, lease: { ...lease, shared: without(all, own) } };
}

function without(all: Known<readonly string[]>, own: string): Known<readonly Text[]> {
  if (all.kind === 'unknown') return all;
  const others = all.value.filter((path) => path !== own);
  const listed = others.slice(0, shown).map(stringToText);
  return others.length <= shown
    ? known(listed)
    : partial(listed, `${others.length - shown} more are not shown`);
}

/** Every member knows all ephemeral nodes, so one reply is enough. */
async function readEphemerals(
  target: Target,
  sessionId: bigint,
  timeoutMs: number,
): Promise<Known<readonly string[]>> {
  let gap: Known<never> = unknown('no member');
  for (let index = 0; index < target.endpoints.length; index += 1) {
    const admin = await queryAdminServer(target, index, 'dump', timeoutMs);
    if (admin.kind !== 'unknown') return known(ephemeralsFromAdmin(admin.value, sessionId));
    const word = await fourLetterWord(target, index, 'dump', timeoutMs);
    if (word.kind !== 'unknown') return known(parseEphemerals(word.value, sessionId));
    gap = unknown(
      `${admin.reason}; ${word.reason}`,
      'enable the AdminServer (admin=PORT in the target) or allow the four-letter word dump',
    );
  }
  return gap;
}

/** Parses the AdminServer's `dump`, which is keyed by session ID. */
export function ephemeralsFromAdmin(
  body: Readonly<Record<string, unknown>>,
  sessionId: bigint,
): readonly string[] {
  const bySession = body['session_id_to_ephemeral_paths'];
  if (typeof bySession !== 'object' || bySession === null) return [];
  for (const [id, paths] of Object.entries(bySession)) {
    if (toSessionId(id) !== sessionId || !Array.isArray(paths)) continue;
    return paths.filter((path) => typeof path === 'string');
  }
  return [];
}

/** `dump`: `0x…:` on a line of its own, then its paths, indented. */
export function parseEphemerals(text: string, sessionId: bigint): readonly string[] {
  const paths: string[] = [];
  let ours = false;
  for (const line of text.split('\n')) {
    const id = /^(0x[0-9a-f]+):$/.exec(line)?.[1];
    if (id !== undefined) ours = BigInt(id) === sessionId;
    else if (line.startsWith('\t/')) {
      if (ours) paths.push(line.slice(1));
    } else ours = false;
  }
  return paths;
}
