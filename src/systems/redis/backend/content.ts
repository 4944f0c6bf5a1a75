/** Describes a key that no convention recognizes. */
import { formatDuration } from '../../../base/domain/duration.ts';
import { valueOf } from '../../../base/domain/known.ts';
import type { RecordContent } from '../../../locks/model/lock.ts';
import { maskOf } from '../../../base/domain/secret-values.ts';
import { anyMember } from '../conventions/member.ts';
import { shownMember } from '../conventions/members.ts';
import { plainRedis } from '../conventions/plain.ts';
import type { RedisRecord } from '../conventions/types.ts';
import { markerContent } from '../conventions/recognize.ts';

export function contentOf(record: RedisRecord): RecordContent {
  const { key, type, value, fields = [], members = [], memberCount, tooBig } = record;
  const shown = (text: string, field = ''): string => maskOf(`${key} ${field}`, text) ?? text;
  const entries = [
    ...(value === undefined ? [] : [shown(value)]),
    ...[...fields].map(([field, text]) => `${shown(field)} = ${shown(text, field)}`),
    ...members.map(({ member, score }) => shown(shownMember(member)) + scoreWords(score, record)),
  ];
  if (type === 'string') return { type, entries, total: 1, convention: plainRedis.id };
  const total = memberCount ?? tooBig ?? entries.length;
  return {
    type,
    entries,
    total,
    ...(anyMember.types.includes(type) && { convention: anyMember.id }),
  };
}

/** A marker with a secret is left out, because a plan prints the owner value. */
export function isMarker(record: RedisRecord): boolean {
  const { key, value = '' } = record;
  return markerContent(record) !== undefined && maskOf(key, value) === undefined;
}

/** A score is often a time in seconds or milliseconds. */
function scoreWords(score: number | undefined, { serverTimeMs }: RedisRecord): string {
  if (score === undefined) return '';
  const atMs = [score, score * 1000].find((ms) => ms > 1e12 && ms < 1e13);
  const nowMs = valueOf(serverTimeMs);
  if (atMs === undefined || nowMs === undefined) return `   score ${score}`;
  const distance = formatDuration(Math.abs(nowMs - atMs));
  return `   score ${score} (${atMs > nowMs ? `in ${distance}` : `${distance} ago`})`;
}
