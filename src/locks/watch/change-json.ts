/** A change as one JSON object, field by field in this order: the form is a promise. */
import { schemaVersion, toJsonLine } from '../../platform/terminal/json.ts';
import { changeSentence } from './change-words.ts';
import type { Change } from './changes.ts';

/** One line of JSON; `text` is the sentence for people. Fences are decimal strings. */
export function changeLine(change: Change): string {
  const { at, target, kind, ...facts } = change;
  const line = { schemaVersion, at, target, kind, text: changeSentence(change), ...facts };
  // The monotonic clock of this machine means nothing to a reader.
  return toJsonLine({ ...line, atMs: undefined });
}
