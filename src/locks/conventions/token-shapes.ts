/**
 * Classifies owner tokens by length and alphabet. A shape identifies how a token was generated, not
 * the library, because several libraries share a shape.
 */
import type { Text } from '../../base/domain/text.ts';
import { timeUuidHex } from './time-uuid.ts';

/**
 * `uuid1-hex`: 32 hex digits of a time-based UUID (time-uuid.ts); `hex-32`: any other 16 bytes. `base64-16` has its
 * `==`, `url-base64-16` has no padding, `base64-18` needs none.
 */
export type TokenShape =
  | 'uuid'
  | 'uuid1-hex'
  | 'hex-32'
  | 'base64-16'
  | 'url-base64-16'
  | 'base64-18'
  | 'base64-32'
  | 'alphanumeric-16'
  | 'alphanumeric-20';

const uuid = /^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/i;
const hex = /^[0-9a-f]{32}$/;
// The last character of 16 bytes carries two bits only.
const base64 = /^[A-Za-z0-9+/]{21}[AQgw]==$/;
const urlBase64 = /^[A-Za-z0-9_-]{21}[AQgw]$/;
const urlBase64Head = /^[A-Za-z0-9_-]{21}[AQgw]/;
const base64Of18 = /^[A-Za-z0-9+/]{24}$/;
const base64Of32 = /^[A-Za-z0-9+/]{43}=$/;
const alphanumeric = /^[A-Za-z0-9]+$/;
const words = /^[A-Z]?[a-z]{2,}(?:[_-]?[A-Z][a-z]{3,}|[_-][a-z]{3,})*\d*$/;

type Rule = readonly [shape: TokenShape, fits: (value: string) => boolean];

/** Length alone rules out most values in a large listing. */
const rulesByLength = new Map<number, readonly Rule[]>([
  [16, [['alphanumeric-16', isRandomWord]]],
  [20, [['alphanumeric-20', isRandomWord]]],
  [22, [['url-base64-16', (value) => urlBase64.test(value) && isMixed(value)]]],
  [
    24,
    [
      ['base64-16', (value) => base64.test(value)],
      ['base64-18', (value) => base64Of18.test(value) && isMixed(value)],
    ],
  ],
  [
    32,
    [
      ['uuid1-hex', (value) => timeUuidHex.test(value)],
      ['hex-32', (value) => hex.test(value)],
    ],
  ],
  [36, [['uuid', (value) => uuid.test(value)]]],
  [44, [['base64-32', (value) => base64Of32.test(value)]]],
]);

/** Caches the last result, because each convention tests the same value in turn. */
let latest: { readonly value: string; readonly shape: TokenShape | undefined } | undefined;

/** Returns undefined if no shape matches. */
export function tokenShape(value: Text | undefined): TokenShape | undefined {
  if (value === undefined) return undefined;
  if (latest?.value !== value) {
    const rules = rulesByLength.get(value.length);
    latest = { value, shape: rules?.find(([, fits]) => fits(value))?.[0] };
  }
  return latest.shape;
}

/** Whether the value starts with a `url-base64-16` token. */
export function beginsWithToken(value: Text): boolean {
  return urlBase64Head.test(value) && isMixed(value.slice(0, 22));
}

function isRandomWord(value: string): boolean {
  return alphanumeric.test(value) && isMixed(value);
}

/** Whether the value has mixed case. Excludes numbers, words and hex IDs. */
function isMixed(value: string): boolean {
  return /[A-Z]/.test(value) && /[a-z]/.test(value) && !words.test(value);
}
