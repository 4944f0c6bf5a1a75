/** The sessions that ZooKeeper considers live, as the `dump` command lists them. */
import type { Target } from '../../../domain/target.ts';
import { queryAdminServer } from '../client/admin-server.ts';
import { fourLetterWord } from '../client/four-letter-words.ts';
import { toSessionId } from '../client/members.ts';

/**
 * The caller must have a session, so that an empty table identifies a member that keeps none.
 * @returns undefined if no member reports the table
 */
export async function readSessionTable(
  target: Target,
  timeoutMs: number,
): Promise<readonly bigint[] | undefined> {
  for (const index of target.endpoints.keys()) {
    const ids = await listedBy(target, index, timeoutMs);
    if (ids.length > 0) return ids.flatMap((id) => toSessionId(id) ?? []);
  }
  return undefined;
}

async function listedBy(target: Target, index: number, timeoutMs: number): Promise<unknown[]> {
  const admin = await queryAdminServer(target, index, 'dump', timeoutMs);
  if (admin.kind !== 'unknown') {
    const byExpiry: unknown[] = Object.values(admin.value['expiry_time_to_session_ids'] ?? {});
    return byExpiry.flat();
  }
  const word = await fourLetterWord(target, index, 'dump', timeoutMs);
  if (word.kind === 'unknown') return [];
  const [sessions = ''] = word.value.split('ephemeral nodes dump:');
  return sessions.match(/\b0x[0-9a-f]+/g) ?? [];
}
