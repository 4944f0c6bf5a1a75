/** Finds the ignored data that the violated invariants of a trial do not name. */
import { appInvariantName, type AppSpec, type Invariant } from '../file/schema.ts';
import type { UnnamedData } from '../record/result.ts';
import type { Reference } from '../verdict/reference.ts';

export function unnamedData(
  { invariants }: AppSpec,
  violated: readonly string[],
  { baseline }: Reference,
): UnnamedData {
  const texts = invariants.filter((one) => violated.includes(appInvariantName(one))).map(textOf);
  const ignored = baseline.serial.flatMap(({ ignore }) => ignore);
  const tables = baseline.runs.flatMap(({ changes = [] }) => changes).filter((one) => !one.isLock);
  return {
    ignore: ignored.filter((entry) => !texts.some((text) => mayName(text, entry))),
    isUnread: texts.every((text) => tables.some(({ name }) => hasWords(text, wordsOf(name)))),
  };
}

/** What says which data an invariant reads. */
function textOf({ sql, command }: Invariant): string {
  return sql?.query ?? [command?.run ?? []].flat().join(' ');
}

/** A column is named without its table. A glob stands for any word that contains its fixed parts. */
function mayName(text: string, entry: string): boolean {
  const last = entry.split('.').findLast((part) => wordsOf(part).length > 0) ?? '';
  const words = wordsOf(last);
  if (/[*?]/.test(last)) return words.every((word) => text.toLowerCase().includes(word));
  return words.length === 0 || hasWords(text, words);
}

function hasWords(text: string, words: readonly string[]): boolean {
  const own = new Set(wordsOf(text));
  return words.length > 0 && words.every((word) => own.has(word));
}

/** Without the numbers, which the name of a key may have masked. */
function wordsOf(text: string): readonly string[] {
  return text.toLowerCase().match(/[\p{L}_]+/gu) ?? [];
}
