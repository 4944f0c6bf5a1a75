/** Checks during planning that the account may write every key that a release changes. */
import type { ITxnRequest } from 'etcd3';
import { FencepostError } from '../../../domain/errors.ts';
import { valueOf } from '../../../domain/known.ts';
import type { LockSnapshot } from '../../../domain/lock/lock.ts';
import type { Preflight, PreviewOptions } from '../../../domain/lock/release.ts';
import type { Text } from '../../../domain/text.ts';
import { textToBuffer } from '../../../platform/text-buffer.ts';
import { readIdentity } from './identity.ts';
import { previewRelease } from './preview.ts';
import type { EtcdContext } from './context.ts';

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
  const denied: Text[] = [];
  for (const key of new Set(keys)) {
    try {
      await connection.read((api, options) => api.kv.txn(neverApplied(key), options), { signal });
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

/** etcd checks the permissions of both branches first. The two conditions exclude each other. */
function neverApplied(name: Text): ITxnRequest {
  const key = textToBuffer(name);
  return {
    compare: [
      { key, target: 'Create', result: 'Equal', create_revision: '1' },
      { key, target: 'Create', result: 'Equal', create_revision: '2' },
    ],
    success: [{ request_delete_range: { key } }],
    failure: [],
  };
}
