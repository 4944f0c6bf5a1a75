/** The records that have a word in their names, and that are not locks. */
import { amount } from '../../base/domain/amount.ts';
import { shortened, type Text } from '../../base/domain/text.ts';
import { shellQuote } from '../../base/platform/terminal/escape.ts';

export interface FoundRecord {
  readonly name: Text;
  /** How it can block work, if its library is known. */
  readonly blocks: string | undefined;
  /** Higher is more like a lock. */
  readonly rank: number;
}

export interface OtherRecords {
  readonly count: number;
  /** False if a limit or an error ended the search. */
  readonly isComplete: boolean;
  readonly likeliest: readonly FoundRecord[];
}

/** @param wider the arguments of `ls` that list them all */
export function otherRecordLines(
  { count, isComplete, likeliest }: OtherRecords,
  wider: string,
  targetFlags: readonly string[],
): readonly string[] {
  const all = `  fencepost ls ${wider}`;
  const [first] = likeliest;
  if (first === undefined)
    return isComplete
      ? ['no other record has it in its name']
      : ['not all other records were searched; to search them, run:', all];
  return [
    `it is in the name of ${isComplete ? '' : 'at least '}${amount(count, 'other record')}:`,
    ...likeliest.map(({ name, blocks }) =>
      [`  ${shortened(name, 200)}`, blocks ?? []].flat().join('  '),
    ),
    ...(count > likeliest.length
      ? ['to list them all, run:', all]
      : [
          'to see what the first holds, run:',
          `  fencepost show ${[shellQuote(first.name), ...targetFlags].join(' ')}`,
        ]),
  ];
}
