/** Checks during planning that the account may write every key that a release changes. */
import { FencepostError } from '../../../base/domain/errors.ts';
import { valueOf } from '../../../base/domain/known.ts';
import type { LockSnapshot } from '../../../locks/model/lock.ts';
import type { Preflight, PreviewOptions } from '../../../locks/model/release.ts';
import type { Text } from '../../../base/domain/text.ts';
import { readIdentity } from './identity.ts';
import { previewRelease } from './preview.ts';
import type { EtcdContext } from './context.ts';
import { writeProbeCall } from '../client/reads.ts';
import { keyRange } from '../client/key-range.ts';

export async function preflightRelease(
  { connection, conventions }: EtcdContext,
  seen: LockSnapshot,
  how: PreviewOptions,
  signal: AbortSignal,
): Promise<Preflight> {
  if (seen.identity === undefined) return { result: 'ok' };
  const keys = [
    readIdentity(seen.identity.record).key,
    ...(how.fenceFloor === undefined ? [] : [how.fenceFloor]),
    ...(valueOf(previewRelease(conventions, seen, how).alsoFalls) ?? []),
  ];
  return preflightWrites(connection, keys, signal);
}

/** One permission covers both the deletion of a key and its undo. */
export async function preflightWrites(
  connection: EtcdContext['connection'],
  keys: readonly Text[],
  signal: AbortSignal,
): Promise<Preflight> {
  const denied: Text[] = [];
  for (const key of new Set(keys)) {
    try {
      await connection.read(writeProbeCall(keyRange(key)), { signal });
    } catch (error) {
      if (!(error instanceof FencepostError) || error.code !== 'permission-denied') throw error;
      denied.push(key);
    }
  }
  if (denied.length === 0) return { result: 'ok' };
  return {
    result: 'denied',
    reason: `this account cannot write ${denied.join(', ')}`,
    remedy: `grant the account a role with readwrite permission on ${denied.length === 1 ? 'that key' : 'these keys'}`,
  };
}
