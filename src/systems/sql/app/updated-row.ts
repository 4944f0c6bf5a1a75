/** Proves that an UPDATE is confined to one row. Unlike `row-scopes.ts`, it accepts only the plainest form. */
import { withNumberedValues, type TokenSyntax } from '../statement.ts';
import type { BoundValue } from './row-scopes.ts';

const name = String.raw`["\x60]?([a-z_]\w*)["\x60]?`;
const qualified = String.raw`(?:["\x60]?\w+["\x60]?\.){0,2}${name}`;
const update = new RegExp(
  String.raw`^ ?update ${qualified} set .* where (.*?)(?: returning .*)?$`,
  'i',
);
/** Another table or statement. */
const reachesMore = /\b(?:select|from|table)\b|;/i;
const comparison = new RegExp(
  String.raw`^ ?${qualified}(?:(?: ?= ?| in )\?(\d+)(?:::(?:uuid|int[248]?|integer|bigint))?|(?: ?(?:[<>!]=|<>|[<>]) ?\?\d+)| is (?:not )?null) ?$`,
  'i',
);
/** It has one spelling, and no server rounds it. */
const integerKey = /^[1-9]\d{0,14}$/;
/** A UUID, or a word with a letter that no number has. MySQL would convert either to an integer. */
const postgresKey =
  /^(?:[\da-f]{32}|[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}|(?=.*[g-np-wyz])[\w-]+)$/;
/** Without its parentheses, a comparison of a whole group would look like that of its last column. */
const comparesGroup = /\)\s*(?:[<>!=]|i[sn]\b)/i;

/** @returns the value that `column` has in every row that the statement can change */
export function updatedKeyOf(
  sql: string,
  syntax: TokenSyntax,
  parameters: readonly BoundValue[],
  column: string,
): string | undefined {
  const { text, values } = withNumberedValues(sql, syntax, parameters);
  const flat = text.replace(/[\s()]+/g, ' ').replace(/[ ;]+$/, '');
  if (reachesMore.test(flat) || comparesGroup.test(text) || /\/\*M?!/.test(sql)) return undefined;
  const terms = (update.exec(flat)?.[2] ?? '').split(/ and /i).map((one) => comparison.exec(one));
  if (terms.includes(null)) return undefined;
  const term = terms.find((one) => one?.[1]?.toLowerCase() === column);
  return canonicalKey(values[Number(term?.[2])]?.toLowerCase() ?? '', syntax);
}

function canonicalKey(key: string, syntax: TokenSyntax): string | undefined {
  return integerKey.test(key) || (syntax === 'postgres' && postgresKey.test(key))
    ? key.replaceAll('-', '')
    : undefined;
}
