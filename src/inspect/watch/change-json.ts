/** Serializes a change as JSON. The fields and their order are a stable interface. */
import { schemaVersion, toJsonLine } from '../../platform/terminal/json.ts';
import { changeSentence } from './change-words.ts';
import type { Change } from './changes.ts';

/** Returns one JSON line. `text` is a readable description. Fencing tokens are decimal strings. */
export function changeLine(change: Change): string {
  const { at, target, kind, ...facts } = change;
  const line = { schemaVersion, at, target, kind, text: changeSentence(change), ...facts };
  // Local monotonic time is meaningless to consumers.
  return toJsonLine({ ...line, atMs: undefined });
}
