/** The other ephemeral nodes of the holder's session, as the members' `dump` lists them. */
import { known, partial, type Known } from '../../../base/domain/known.ts';
import type { LockSnapshot } from '../../../locks/model/lock.ts';
import type { Target } from '../../../base/domain/target.ts';
import { stringToText, type Text } from '../../../base/domain/text.ts';
import { readEphemerals } from '../client/dump.ts';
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
