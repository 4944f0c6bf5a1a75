/** Since Redis 7.4 and Valkey 9, each field of a hash can expire. The key ends with its last field. */
import type { Text } from '../../../base/domain/text.ts';
import { textToBuffer } from '../../../base/platform/text-buffer.ts';
import type { Command, RequestOptions, Sender } from '../client/connection.ts';
import type { RedisRecord } from '../conventions/types.ts';
import { contentLimits } from './scripts/read.ts';

export function mayHaveFieldTtls({ ttlMs, field, fields, tooBig }: RedisRecord): boolean {
  const count = fields?.size ?? 0;
  return (ttlMs ?? field ?? tooBig) === undefined && count > 0 && count <= contentLimits.hashFields;
}

/** A server that refuses HPTTL leaves the records as they are. */
export async function withFieldTtls(
  sender: Pick<Sender, 'sendAll'>,
  records: readonly RedisRecord[],
  how: RequestOptions,
): Promise<readonly RedisRecord[]> {
  const hashes = records.filter(mayHaveFieldTtls);
  if (hashes.length === 0) return records;
  const commands = hashes.map(({ key, fields = new Map<Text, Text>() }): Command => [
    'HPTTL',
    textToBuffer(key),
    'FIELDS',
    fields.size,
    ...[...fields.keys()].map(textToBuffer),
  ]);
  const replies = await sender.sendAll(commands, how);
  const replyOf = new Map(hashes.map((record, at) => [record, replies[at]]));
  return records.map((record) => {
    const reply = replyOf.get(record);
    const ttlsMs = Array.isArray(reply) ? reply.map(Number) : [-1];
    // -1 is a field without a TTL, and -2 one that has just expired.
    return ttlsMs.includes(-1)
      ? record
      : { ...record, ttlMs: Math.max(0, ...ttlsMs), hasFieldTtls: true };
  });
}
