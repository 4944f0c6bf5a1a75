/** Reads locks that are single fields of a hash, without reading the hash's other values. */
import { unknown } from '../../../base/domain/known.ts';
import type { Text } from '../../../base/domain/text.ts';
import { textToBuffer } from '../../../base/platform/text-buffer.ts';
import type { RequestOptions, Sender } from '../client/connection.ts';
import { isAclRefusal } from '../client/errors.ts';
import { asArray, asBuffer, asNumber, asText } from '../client/replies.ts';
import type { FieldLocks, RedisConvention, RedisRecord } from '../conventions/types.ts';
import { absentRecord, toRecord } from './page.ts';
import type { RecognizedKey } from '../conventions/recognize.ts';

export interface FieldLock {
  readonly record: RedisRecord;
  readonly recognized: RecognizedKey;
}

const noTime = unknown('the server’s clock was not read');
const fieldsPerScan = 1000;

/** The record has the type `none` if the field is absent. */
export async function readField(
  sender: Sender,
  key: Text,
  field: Text,
  how: RequestOptions,
): Promise<RedisRecord> {
  const [hash, name] = [textToBuffer(key), textToBuffer(field)];
  const value = await sender.send(['HGET', hash, name], how);
  if (value === null) return { ...absentRecord(key, noTime), field };
  const [keyTtl, fieldTtls] = await sender.sendAll(
    [
      ['PTTL', hash],
      ['HPTTL', hash, 'FIELDS', 1, name],
    ],
    how,
  );
  if (keyTtl instanceof Error) throw keyTtl;
  // A field can have a TTL since Redis 7.4.
  const replies = [keyTtl, ...(fieldTtls instanceof Error ? [] : asArray(fieldTtls, 'HPTTL'))];
  const ttls = replies.map((reply) => asNumber(reply, 'PTTL')).filter((ms) => ms >= 0);
  const pttl = ttls.length === 0 ? -1 : Math.min(...ttls);
  return { ...toRecord(key, 'hash', pttl, [name, value], noTime), field };
}

/**
 * Finds the field with this name in the hashes that the conventions derive from it.
 * @param forced the caller named the convention, so a hash that cannot be read is an error
 */
export async function findField(
  sender: Sender,
  conventions: readonly RedisConvention[],
  name: Text,
  { forced = false, ...how }: RequestOptions & { readonly forced?: boolean },
): Promise<FieldLock | undefined> {
  for (const convention of conventions) {
    for (const key of convention.fieldLocks?.hashesOf(name) ?? []) {
      const record = await readField(sender, key, name, how).catch((error: unknown) => {
        if (forced || !isAclRefusal(error)) throw error;
      });
      if (record?.type === 'hash')
        return { record, recognized: { convention, confidence: 'high', candidates: [], forced } };
    }
  }
  return undefined;
}

/** The names of the locks in a hash. A large hash is scanned in pages. */
export async function lockFieldsOf(
  sender: Sender,
  { key, fields, tooBig }: RedisRecord,
  locks: FieldLocks,
  how: RequestOptions,
): Promise<readonly Text[]> {
  const names = new Set(fields?.keys());
  if (fields === undefined || tooBig !== undefined) {
    const options = ['MATCH', locks.glob, 'COUNT', fieldsPerScan];
    let cursor = '0';
    do {
      const reply = await sender.send(['HSCAN', textToBuffer(key), cursor, ...options], how);
      const [next, page] = asArray(reply, 'HSCAN');
      for (const [at, item] of asArray(page, 'HSCAN').entries())
        if (at % 2 === 0) names.add(asText(item, 'HSCAN'));
      cursor = asBuffer(next, 'HSCAN').toString();
    } while (cursor !== '0');
  }
  return [...names].filter((name) => locks.hashesOf(name).includes(key));
}
