/** A Redis grant: the part of a record that a release compares and removes. */
import type { Text } from '../../../../base/domain/text.ts';
import type { RedisConvention, RedisGrant, RedisRecord } from '../../conventions/types.ts';

/**
 * The grant of `holder`, or of the only holder. Undefined if it is absent or was not fully read.
 */
export function grantOf(
  record: RedisRecord,
  convention: RedisConvention,
  holder?: Text,
): RedisGrant | undefined {
  if (convention.grantOf !== undefined) return convention.grantOf(record, holder);
  const { key, value, fields } = record;
  if (value !== undefined) return { key, type: 'string', want: [value], exact: true };
  if (fields === undefined) return undefined;
  const want = grantPairs(record, convention).flat();
  return { key, type: 'hash', want, exact: convention.grantFields === undefined };
}

/** Field and value pairs that a release compares; sorted, because a hash has no order. */
function grantPairs(
  record: RedisRecord,
  { grantFields }: RedisConvention,
): readonly (readonly [Text, Text])[] {
  return [...(record.fields ?? [])]
    .filter(([name]) => grantFields === undefined || grantFields.includes(name))
    .sort(([a], [b]) => (a < b ? -1 : 1));
}

/** Serializes a grant for comparison. Undefined if there is none. */
export function grantBytes(
  record: RedisRecord,
  convention: RedisConvention,
  holder?: Text,
): string | undefined {
  const grant = grantOf(record, convention, holder);
  return grant === undefined
    ? undefined
    : JSON.stringify([grant.key, grant.type, grant.want, grant.exact]);
}
