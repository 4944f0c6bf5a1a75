/** Serializes a change as JSON. The fields and their order are a stable interface. */
import { schemaVersion } from '../../base/platform/terminal/json.ts';
import { changeSentence } from './change-words.ts';
import type { Change } from './changes.ts';

/** Returns one JSON line. `text` is a readable description. Fencing tokens are decimal strings. */
export function changeLine(change: Change): string {
  const { at, target, kind } = change;
  return changeJson({ schemaVersion, at, target, kind, text: changeSentence(change) }, change);
}

/**
 * Appends the fields of a change to `line`, and serializes it. This runs thousands of times a
 * second, and a spread with a JSON replacer takes several times as long.
 */
export function changeJson(line: Record<string, unknown>, change: object): string {
  Object.assign(line, change);
  // Local monotonic time is meaningless to consumers.
  line['atMs'] = undefined;
  for (const field in line) {
    const value = line[field];
    if (typeof value === 'bigint') line[field] = value.toString();
  }
  return JSON.stringify(line);
}
