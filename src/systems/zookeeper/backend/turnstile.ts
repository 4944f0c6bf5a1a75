/** A semaphore's turnstile is a lock acquired before a permit. Its contenders are the waiters. */
import { isRefused, isNoNode } from '../client/errors.ts';
import type { ZooKeeperSession } from '../client/session.ts';
import type { Text } from '../../../base/domain/text.ts';
import { recognize, type ZooKeeperConventions } from './recognize.ts';
import { bareRecord, rawPath, readLockRecord } from './records.ts';
import type { ZooKeeperConvention, ZooKeeperRecord } from '../conventions/types.ts';

/** Adds the turnstile's contenders to the record, if there is a readable turnstile. */
export async function withTurnstile(
  session: ZooKeeperSession,
  record: ZooKeeperRecord,
  { turnstile }: ZooKeeperConvention,
): Promise<ZooKeeperRecord> {
  if (turnstile === undefined) return record;
  const path = turnstile.pathFor(record.path);
  try {
    const read = await readLockRecord(session, rawPath(path));
    return { ...record, turnstile: { path, children: read?.record.children ?? [] } };
  } catch (error) {
    if (isRefused(error)) return record;
    throw error;
  }
}

/** Like `withTurnstile`, but reads only names, for counting. */
export async function withTurnstileNames(
  session: ZooKeeperSession,
  record: ZooKeeperRecord,
  { turnstile }: ZooKeeperConvention,
): Promise<ZooKeeperRecord> {
  if (turnstile === undefined) return record;
  const path = turnstile.pathFor(record.path);
  const names = await namesAt(session, rawPath(path));
  if (names === 'refused') return record;
  return { ...record, turnstile: { path, children: names?.children ?? [] } };
}

/** Whether this lock is an existing semaphore's turnstile, which is not listed separately. */
export async function isTurnstile(
  session: ZooKeeperSession,
  path: Text,
  conventions: ZooKeeperConventions,
): Promise<boolean> {
  for (const { id, turnstile } of conventions.all) {
    const at = turnstile?.semaphoreAt(path);
    if (at === undefined) continue;
    const names = await namesAt(session, rawPath(at));
    if (names === 'refused' || names === undefined) continue;
    if (recognize(names, conventions, [id]) !== undefined) return true;
  }
  return false;
}

/** Reads a node's data and the names of its children. */
export async function namesAt(
  session: ZooKeeperSession,
  path: string,
): Promise<ZooKeeperRecord | 'refused' | undefined> {
  try {
    const [{ children }, own] = await Promise.all([
      session.getChildren(path),
      session.getData(path),
    ]);
    return bareRecord(path, children, own);
  } catch (error) {
    if (isRefused(error)) return 'refused';
    if (isNoNode(error)) return undefined;
    throw error;
  }
}
