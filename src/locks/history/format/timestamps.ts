/** Timestamps as loggers write them. Date.parse alone would drop everything below a millisecond. */

export interface Timestamp {
  readonly unixNs: bigint;
  /** If false, the text was read as UTC. */
  readonly hasZone: boolean;
}

const dateTime =
  /^(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d:\d\d)(?:[.,](\d+))? ?(Z|UTC|([+-]\d\d):?(\d\d)?(?: [A-Z]{3,5})?)?$/i;
/** Since 2001, the number of digits identifies seconds, milliseconds, microseconds or nanoseconds. */
const unixTime = /^([1-9]\d{9}(?:\d{3}){0,3})(?:\.(\d+))?$/;
const unixNsDigits = 19;

export function parseTimestamp(text: string): Timestamp | undefined {
  if (!unixTime.test(text)) return parseDateTime(text);
  const digits = text.replace('.', '').padEnd(unixNsDigits, '0').slice(0, unixNsDigits);
  return { unixNs: BigInt(digits), hasZone: true };
}

function parseDateTime(text: string): Timestamp | undefined {
  const [, date, time = '', fraction = '', zone, hours = '+00', minutes = '00'] =
    dateTime.exec(text) ?? [];
  if (date === undefined) return undefined;
  const ms = Date.parse(`${date}T${time}${hours}:${minutes}`);
  // Date.parse moves February 30 into March.
  if (Number.isNaN(ms) || !new Date(date).toISOString().startsWith(date)) return undefined;
  const unixNs = BigInt(ms) * 1_000_000n + BigInt(fraction.padEnd(9, '0').slice(0, 9));
  return { unixNs, hasZone: zone !== undefined };
}
