/**
 * Heuristics for owner values: whether a value is random enough to identify one holder, and whether
 * it contains the holder's host.
 */
import type { OwnerPlace } from '../model/holder.ts';
import { known, unknown, type Known } from '../../base/domain/known.ts';
import type { LockNote } from '../model/lock.ts';
import { stringToText, type Text } from '../../base/domain/text.ts';
import { payloadOf } from './serialized.ts';

/** Values that are not random tokens and may be the same for every holder. */
const constants: readonly (readonly [RegExp, string])[] = [
  [/^$/, 'is empty'],
  [/^[[{]/, 'is a document, not a token'],
  [/^(?:true|false|ok|yes|no|null|locked?)$/i, 'is a constant word'],
  [/^[+-]?\d+(?:\.\d+)?$/, 'is a number or a time'],
  [/^\d{4}-\d\d-\d\d[T ]\d\d:\d\d/, 'is a time'],
];
const anyConstant = new RegExp(constants.map(([shape]) => shape.source).join('|'), 'i');

/** Whether the value is a number or a document, as in a counter or cache entry. */
export function looksLikeData(value: Text): boolean {
  return /^(?:[[{<]|[+-]?\d+(?:\.\d+)?$)/.test(value);
}

/** A field named `id` or `orderId` may identify the resource, which is the same for every holder. */
const tokenField =
  /"(?:(?:lock|owner|holder|lease)[_-]?(?:id|uuid|token|owner|value)|token|owner|holder|nonce)"\s*:\s*"([^"]+)"/gi;

/** Whether the value is a JSON object that carries a random owner token among other fields. */
export function hasTokenField(value: Text): boolean {
  if (!value.startsWith('{')) return false;
  return [...value.matchAll(tokenField)].some(
    ([, token = '']) => textWeakness(token) === undefined,
  );
}

/**
 * Why this value cannot tell two holders apart, or undefined when it looks random.
 * A word, a host name, a number, a time or a JSON document may be the same for the next holder.
 */
export function weakness(value: Text): string | undefined {
  if (hasTokenField(value)) return undefined;
  const payload = payloadOf(value);
  if (payload === undefined) return textWeakness(value);
  return payload.hasRandomBytes || payload.strings.some(isEmbeddedToken)
    ? undefined
    : 'is serialized data with no recognizable random token';
}

/** A few bytes of framing may be printable and stick to the text, even to a number. */
function isEmbeddedToken(text: string): boolean {
  return !/^\D{0,3}[\d.]+\D{0,3}$/.test(text) && textWeakness(text) === undefined;
}

/** Whether the value could identify a holder: a token, `worker-3`, `host:4711` or a pod name. */
export function looksLikeOwner(value: Text): boolean {
  if (value.length > 128 || looksLikeData(value) || /^(?:user|player)/i.test(value)) return false;
  return processName.test(value) || weakness(value) === undefined;
}

/** Unlike `looksLikeOwner`, this rejects a random token, which can also be the ID of a record. */
export function isProcessName(value: Text): boolean {
  return looksLikeOwner(value) && processName.test(value) && !/^[\da-f-]+$/.test(value);
}

/** `web-3:4711` or `4711@web-3`. A plain word before the colon could be a user with a password. */
const hostAndPid = /^(?:[a-z]+[-.\d][\w.-]{0,62}:\d{1,7}|\d{1,7}@[a-z][\w.-]{0,62})(?=$|[:#/])/i;

/** The host and the process ID at the start of a value, without the token that may follow. */
export function processInValue(value: Text): Text | undefined {
  const process = hostAndPid.exec(value)?.[0];
  return process === undefined || hasRandomRun(process) ? undefined : stringToText(process);
}

const processName =
  /^[a-z][\w.-]*-[a-z]*\d[\w.-]*$|^[\w.-]+:\d{4,}$|^[a-z]+\d[\da-f]*$|^\d+@|^(?:node|worker|host|pod|server|instance)/;

const leadingTime = /^\d{4}-\d\d-\d\d[T ]\d\d:\d\d(?::\d\d(?:[.,]\d+)?)?(?:Z|\+\d\d:?\d\d)?/;

function textWeakness(value: string): string | undefined {
  if (anyConstant.test(value)) {
    const afterTime = value.replace(leadingTime, '');
    if (afterTime !== value && hasRandomRun(afterTime)) return undefined;
    return constants.find(([shape]) => shape.test(value))?.[1] ?? 'is a constant';
  }
  return hasRandomRun(value) ? undefined : value.length < 16 ? 'is short' : 'looks like a name';
}

/**
 * For conventions whose release compares record metadata (revisions, czxid). The owner value is
 * only a name, which other holders may share.
 */
export function sharedOwnerNote(compared: string): LockNote {
  return {
    code: 'owner-not-unique',
    severity: 'info',
    text: `the owner value is a name that other holders may also use, not a unique token; a release instead compares ${compared}`,
  };
}

/**
 * Looks for a UUID, or a run of at least twelve characters with four digits or mixed case. Hyphens
 * end a run: `app-7d4b9c6f5-x2x9z` names a pod, not a grant.
 */
function hasRandomRun(value: string): boolean {
  if (value.length < 16) return false;
  // This is a hot path, so skip the regular expression if it cannot match.
  if (value.includes('-') && (uuid.test(value) || isBase64Url(value))) return true;
  return (value.match(longRun) ?? []).some(
    (run) => fourDigits.test(run) || (mixedCase.test(run) && (run.length >= 20 || /\d/.test(run))),
  );
}

/** Its hyphens separate nothing. Unlike a name, it changes between cases and digits every few characters. */
function isBase64Url(value: string): boolean {
  if (!/^[\w-]{20,}=*$/.test(value) || !mixedCase.test(value)) return false;
  const pieces = value.match(/[A-Z][a-z]{3,}|[A-Z]+|[a-z]+|\d+/g) ?? [];
  return pieces.length >= value.length / 3 || /[a-z][A-Z]{2,}[a-z]|\d[A-Z]{2}/.test(value);
}

const uuid = /[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}/i;
const longRun = /[A-Za-z0-9+/_=]{12,}/g;
const fourDigits = /(?:\d[^\d]*){4}/;
const mixedCase = /[A-Z].*[a-z].*[A-Z]|[a-z].*[A-Z].*[a-z]/;

const address =
  /(?<![\d.])((?:\d{1,3}\.){3}\d{1,3})(?::(\d{1,5}))?(?![\d.])|@([A-Za-z][A-Za-z0-9.-]*)(?::|$)/;

/** Matches a JSON field such as `{"host": "batch-7", …}`. */
const hostField = /"(?:host|node|pod|machine)(?:_?name)?"\s*:\s*"([^"\\]{1,253})"/i;
const pidField = /"(?:pid|process_?id)"\s*:\s*"?(\d{1,10})\b/i;

const namesNoHost = unknown('the owner value contains no host name');
/** For values such as `batch-7:1234`, which may or may not contain a host name. */
const noHostSeen = unknown('no host name was recognized in the owner value');
const tokenAlone = /^(?:[\w+/=]{12,}|[0-9a-f-]{32,})$/i;

/** Extracts a host from an IPv4 address, `@host`, or a JSON host field, and a JSON process ID. */
export function placeInValue(value: Text): Known<OwnerPlace> {
  // Fast path: most values are plain tokens.
  if (tokenAlone.test(value)) return namesNoHost;
  const match = address.exec(value);
  const host = match?.[1] ?? match?.[3] ?? hostField.exec(value)?.[1];
  const pid = pidField.exec(value)?.[1];
  if ((host ?? pid) === undefined) return noHostSeen;
  return known({
    ...(host !== undefined && { host: stringToText(host) }),
    ...(pid !== undefined && { pid: Number(pid) }),
    source: 'value',
  });
}
