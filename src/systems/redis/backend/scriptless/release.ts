/** The release of ../scripts/release.ts, for an account or server without EVAL. */
import { isDeepStrictEqual } from 'node:util';
import type { ReleaseOptions } from '../../../../domain/lock/release.ts';
import { textToBuffer } from '../../../../platform/text-buffer.ts';
import type { Command, RequestOptions, Sender } from '../../client/connection.ts';
import type { RedisGrant } from '../../conventions/types.ts';
import type { RecordRelease } from '../release/preview.ts';
import { writtenKeys } from '../release/written-keys.ts';
import { deleteIfEqual, isPlainDelete } from './conditional-delete.ts';
import { ReleaseWrites } from './release-writes.ts';
import { Transaction, type ScriptlessReply } from './transaction.ts';

/** @param sender a connection that nothing else uses */
export async function releaseWithoutScript(
  sender: Sender,
  plan: RecordRelease,
  hold: ReleaseOptions['hold'],
  how: RequestOptions,
): Promise<ScriptlessReply> {
  const { grant, release } = plan;
  if (grant === undefined) return ['gone'];
  const transaction = new Transaction(sender, how);
  if (hold === undefined && isPlainDelete(grant, release)) {
    const key = textToBuffer(grant.key);
    const deleted = await deleteIfEqual(
      sender,
      key,
      Buffer.concat(grant.want.map(textToBuffer)),
      how,
    );
    if (deleted instanceof Error) throw deleted;
    if (deleted === 1) return ['released', '', 0, ''];
    if (deleted !== undefined)
      return [(await typeOf(transaction, key)) === 'none' ? 'gone' : 'changed'];
  }
  return transaction.run([grant.key, ...writtenKeys(grant.key, release)], async () => {
    const difference = await compareGrant(transaction, grant);
    if (difference !== undefined) return [difference];
    return new ReleaseWrites(transaction, grant, release, hold).prepare(plan.floor);
  });
}

type Difference = 'gone' | 'changed' | undefined;

async function typeOf(transaction: Transaction, key: Buffer): Promise<string> {
  const [type] = await transaction.read([['TYPE', key]]);
  return String(type);
}

async function compareGrant(transaction: Transaction, grant: RedisGrant): Promise<Difference> {
  const key = textToBuffer(grant.key);
  const type = await typeOf(transaction, key);
  if (type !== grant.type) return type === 'none' ? 'gone' : 'changed';
  if (type === 'hash') return compareHash(transaction, grant);
  const want = grant.want.map(textToBuffer);
  const member = type === 'zset' ? 'ZSCORE' : 'SISMEMBER';
  const found = await transaction.read(
    want.map((one) => (type === 'string' ? ['GET', key] : [member, key, one])),
  );
  if (found.includes(null) || found.includes(0)) return 'gone';
  return type !== 'string' || isDeepStrictEqual(found, want) ? undefined : 'changed';
}

async function compareHash(transaction: Transaction, grant: RedisGrant): Promise<Difference> {
  const key = textToBuffer(grant.key);
  const fields = grant.want.filter((_, at) => at % 2 === 0).map(textToBuffer);
  const values = grant.want.filter((_, at) => at % 2 === 1).map(textToBuffer);
  const found = await transaction.read([
    ...fields.map((field): Command => ['HGET', key, field]),
    ['HLEN', key],
  ]);
  const size = found.pop();
  if (size === 0 || (grant.part !== undefined && found.includes(null))) return 'gone';
  if (grant.exact && size !== fields.length) return 'changed';
  return isDeepStrictEqual(found, values) ? undefined : 'changed';
}
