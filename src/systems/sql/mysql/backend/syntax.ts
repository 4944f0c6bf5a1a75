import type { SqlColumn, Syntax } from '../../backend/dialect.ts';
import { plusInterval } from '../../backend/row-statements.ts';

/** For `NOT IN`. */
export const systemSchemas = "('mysql', 'sys', 'information_schema', 'performance_schema')";

const kinds: readonly (readonly [RegExp, SqlColumn['kind']])[] = [
  [/^timestamp$/, 'instant'],
  [/^datetime$/, 'local-time'],
  [/^(?:(?:tiny|small|medium|big)?int|decimal|double|bit)$/, 'number'],
  [/binary$|blob$|^geom|point$|linestring$|polygon$|^vector$/, 'binary'],
  [/char$|text$/, 'text'],
];

/** Any but plain words are hexadecimal, because the meaning of a backslash depends on the server's sql_mode. */
function literal(value: string): string {
  if (/^[\w-]+$/.test(value)) return `_utf8mb4'${value}'`;
  return `_utf8mb4 X'${Buffer.from(value).toString('hex')}'`;
}

/** A strict sql_mode rejects zero dates and the empty enum value. */
function acceptsText(type: string, text: string): boolean {
  if (/^(?:date|timestamp)/.test(type)) return !text.includes('-00');
  return type !== 'enum' || text !== '';
}

export const syntax: Syntax = {
  quote: (identifier) => `\`${identifier.replaceAll('`', '``')}\``,
  literal,
  kindOf: (type) => kinds.find(([pattern]) => pattern.test(type))?.[1] ?? 'other',
  text: ({ sql, kind }) => (kind === 'binary' ? `HEX(${sql})` : `CONVERT(${sql} USING utf8mb4)`),
  value: ({ kind }, text) => (kind === 'binary' ? `UNHEX(${literal(text)})` : literal(text)),
  acceptsText,
  equals: (column, text) =>
    `CAST(${syntax.text(column)} AS BINARY) = CAST(${literal(text)} AS BINARY)`,
  // The server converts a TIMESTAMP on write and on read, so one that was written in UTC reads as UTC.
  now: (_column, offsetMs) =>
    offsetMs === undefined ? 'NOW(6)' : `(UTC_TIMESTAMP(6)${plusInterval(offsetMs)})`,
  msBetween: (from, to) => `(TIMESTAMPDIFF(MICROSECOND, ${from}, ${to}) / 1000)`,
  digest: (texts) =>
    `SHA2(CONCAT(${texts.map((text) => `COALESCE(SHA2(${text}, 256), '-')`).join(', ')}), 256)`,
  display: (expression) =>
    expression.replace(/_utf8mb4(?: X'([\da-f]*)')?/g, (_, hex?: string) =>
      hex === undefined ? '' : `'${Buffer.from(hex, 'hex').toString()}'`,
    ),
  checksum: (text) => `CRC32(${text})`,
  epochMs: "(TIMESTAMPDIFF(MICROSECOND, '1970-01-01', UTC_TIMESTAMP(6)) / 1000)",
};
