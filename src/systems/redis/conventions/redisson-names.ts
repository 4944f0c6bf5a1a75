/**
 * Names that Redisson derives from a lock name. It adds hash tag braces unless the name already
 * contains `{`.
 * @see redisson/redisson@66863978 RedissonObject.prefixName, suffixName
 */
import { parseText, type Text } from '../../../base/domain/text.ts';

/** `prefix:{name}`, or `prefix:name`. */
export function prefixed(prefix: string, name: Text): Text {
  return parseText(name.includes('{') ? `${prefix}:${name}` : `${prefix}:{${name}}`);
}

/** `prefixed` gives the locks `name` and `{name}` the same auxiliary keys. Returns the other name, if any. */
export function namesSharingKeys(name: Text): Text[] {
  const other = name.includes('{') ? /^\{([^{]+)\}$/.exec(name)?.[1] : `{${name}}`;
  return other === undefined ? [] : [parseText(other)];
}

/** `{name}:suffix`, or `name:suffix`. */
export function suffixed(name: Text, suffix: string): Text {
  return parseText(name.includes('{') ? `${name}:${suffix}` : `{${name}}:${suffix}`);
}

/** The name in `prefix:{name}` or `prefix:na{me}`, or undefined for any other key. */
export function nameAfterPrefix(prefix: string, key: Text): Text | undefined {
  if (!key.startsWith(`${prefix}:`)) return undefined;
  const rest = key.slice(prefix.length + 1);
  if (rest === '' || !rest.includes('{')) return undefined;
  const inner = /^\{([^{]+)\}$/.exec(rest)?.[1];
  return parseText(inner ?? rest);
}

/** `<client uuid>:<thread id>`; the uuid is random for each client process. */
export const exactOwner = /^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}:\d+$/;

/** The same format with a non-UUID client ID, as from a custom ID generator or a test. */
export const looseOwner = /^[0-9A-Za-z]+(?:-[0-9A-Za-z]+)+:\d+$/;

/** A hold count, or undefined. */
export function parseHoldCount(text: Text | undefined): number | undefined {
  return text !== undefined && /^[1-9]\d{0,8}$/.test(text) ? Number(text) : undefined;
}
