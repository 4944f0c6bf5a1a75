/** The JSON output of all commands. It is versioned, and 64-bit numbers are decimal strings. */

/** Incremented when a field changes meaning or is removed, but not when one is added. */
export const schemaVersion = 1;

/** One line of JSON, without a line break. `undefined` fields are left out. */
export function toJsonLine(value: unknown): string {
  return JSON.stringify(value, decimalStrings);
}

/** JSON indented by two spaces. */
export function toJsonText(
  value: unknown,
  replace = (_key: string, one: unknown): unknown => one,
): string {
  return JSON.stringify(value, (key, one: unknown) => decimalStrings(key, replace(key, one)), 2);
}

function decimalStrings(_key: string, value: unknown): unknown {
  return typeof value === 'bigint' ? value.toString() : value;
}
