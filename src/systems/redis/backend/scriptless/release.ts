/** The release of ../scripts/release.ts, for an account or server without EVAL. */
import { isDeepStrictEqual } from 'node:util';
import type { ReleaseOptions } from '../../../../locks/model/release.ts';
import { textToBuffer } from '../../../../base/platform/text-buffer.ts';
import type { Command, RedisConnection, RequestOptions, Sender } from '../../client/connection.ts';
import type { RedisGrant } from '../../conventions/types.ts';
import type { RecordRelease } from '../release/preview.ts';
import { writtenKeys } from '../release/written-keys.ts';
import { deleteIfEqual, isPlainDelete } from './conditional-delete.ts';
import { ReleaseWrites } from './release-writes.ts';
import { Transaction, type ScriptlessReply } from './transaction.ts';
import { isOtherLease, type MarkConditions } from '../release/marks.ts';
import { dryRun } from './availability.ts';
import { valueOf } from '../../../../base/domain/known.ts';
import { parseTime } from '../page.ts';

interface ReleaseRules {
  readonly hold: ReleaseOptions['hold'];
  readonly conditions: MarkConditions;
  /** See `needsTransaction`. */
  readonly mustWatch: boolean;
}

/** DELEX and DELIFEQ cannot compare a deadline, so a transaction is better if the account has one. */
export async function needsTransaction(
  connection: RedisConnection,
  { stored: { record } }: RecordRelease,
  { sameLease }: Pick<ReleaseOptions, 'sameLease'>,
  signal: AbortSignal,
): Promise<boolean> {
  if (sameLease !== true || record.ttlMs === undefined) return false;
  const { key } = record;
  const replies = await dryRun(connection, key, [['DEL', textToBuffer(key)]], { signal });
  return replies?.every((reply) => !(reply instanceof Error)) === true;
}

/** @param sender a connection that nothing else uses */
export async function releaseWithoutScript(
  sender: Sender,
  plan: RecordRelease,
  { hold, conditions, mustWatch }: ReleaseRules,
  how: RequestOptions,
): Promise<ScriptlessReply> {
  const { grant, release } = plan;
  if (grant === undefined) return ['gone'];
  const transaction = new Transaction(sender, how);
  if (hold === undefined && !mustWatch && isPlainDelete(grant, release)) {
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
    const difference =
      (await compareGrant(transaction, grant)) ??
      (await compareMarks(transaction, plan, conditions));
    if (difference !== undefined) return [difference];
    return new ReleaseWrites(transaction, grant, release, hold).prepare(plan.floor);
  });
}

type Difference = 'gone' | 'changed' | undefined;

async function compareMarks(
  transaction: Transaction,
  { stored: { record }, release: { fenceKey } }: RecordRelease,
  { counter, lease }: MarkConditions,
): Promise<'other-token' | 'other-lease' | undefined> {
  if (counter !== undefined && fenceKey !== undefined) {
    const value = await transaction.counter(fenceKey);
    if (value !== undefined && String(value) !== counter) return 'other-token';
  }
  if (lease === undefined) return undefined;
  const [ttl, time] = await transaction.attempt([['PTTL', textToBuffer(record.key)], ['TIME']]);
  if (ttl instanceof Error) throw ttl;
  return isOtherLease(lease, Number(ttl), valueOf(parseTime(time))) ? 'other-lease' : undefined;
}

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
