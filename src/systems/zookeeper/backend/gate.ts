/** A semaphore's gate is a lock acquired before a permit. Its contenders are the waiters. */
import { isRefused, isNoNode } from '../client/errors.ts';
import type { ZooKeeperSession } from '../client/session.ts';
import type { Text } from '../../../base/domain/text.ts';
import { recognize, type ZooKeeperConventions } from './recognize.ts';
import { bareRecord, rawPath, readLockRecord } from './records.ts';
import type { ZooKeeperConvention, ZooKeeperRecord } from '../conventions/types.ts';

/** Adds the gate's contenders to the record, if there is a readable gate. */
export async function withGate(
  session: ZooKeeperSession,
  record: ZooKeeperRecord,
  { gate }: ZooKeeperConvention,
): Promise<ZooKeeperRecord> {
  if (gate === undefined) return record;
  const path = gate.pathFor(record.path);
  try {
    const read = await readLockRecord(session, rawPath(path));
    return { ...record, gate: { path, children: read?.record.children ?? [] } };
  } catch (error) {
    if (isRefused(error)) return record;
    throw error;
  }
}

/** Like `withGate`, but reads only names, for counting. */
export async function withGateNames(
  session: ZooKeeperSession,
  record: ZooKeeperRecord,
  { gate }: ZooKeeperConvention,
): Promise<ZooKeeperRecord> {
  if (gate === undefined) return record;
  const path = gate.pathFor(record.path);
  const names = await namesAt(session, rawPath(path));
  if (names === 'refused') return record;
  return { ...record, gate: { path, children: names?.children ?? [] } };
}

/** Whether this lock is an existing semaphore's gate, which is not listed separately. */
export async function isGate(
  session: ZooKeeperSession,
  path: Text,
  conventions: ZooKeeperConventions,
): Promise<boolean> {
  for (const { id, gate } of conventions.all) {
    const at = gate?.semaphoreAt(path);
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
