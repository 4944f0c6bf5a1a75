/** The options of `release` that change a row. */
import type { RowAlternative, RowEdit } from '../../locks/model/row.ts';
import { shellQuote } from '../../base/platform/terminal/escape.ts';

export function editFlags(
  edit: RowEdit | undefined,
  quote: (pair: string, index: number) => string = shellQuote,
): readonly string[] {
  if (edit === undefined) return [];
  return edit.deletes ? ['--delete-row'] : edit.set.map((one, at) => `--set ${quote(one, at)}`);
}

/** Clauses that continue a sentence about the offered values. */
export function alternativeWords(alternatives: readonly RowAlternative[] = []): string {
  return alternatives
    .map((one) => `; to ${one.purpose} instead, use ${editFlags(one).join(' ')}`)
    .join('');
}
