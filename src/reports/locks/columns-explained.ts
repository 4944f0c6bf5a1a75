/** `ls --explain`: what each column of a listing means on one kind of lock service. */
import type { ColumnMeanings } from '../../domain/lock/column-meanings.ts';
import { hang, padCells } from '../../platform/terminal/width.ts';

export interface ExplainedColumn {
  readonly column: string;
  readonly meaning: string;
  /** Only in `-o wide`, or with several targets. */
  readonly where?: 'wide' | 'several targets';
}

/** Every column, in the order of the listing. */
export function explainColumns(served: ColumnMeanings): readonly ExplainedColumn[] {
  const own = (column: keyof ColumnMeanings): ExplainedColumn => ({
    column,
    meaning: served[column],
  });
  return [
    { column: 'TARGET', meaning: 'Which of the lock services.', where: 'several targets' },
    ...(['NAME', 'STATE', 'OWNER', 'TTL'] as const).map(own),
    wide('UNTIL', 'When the lease ends unless renewed, by the clock of this machine.'),
    own('HELD'),
    wide(
      'SINCE',
      'Since when it is held, by the clock of this machine; "≤" is the latest it can be.',
    ),
    ...(['WAITERS', 'FENCE'] as const).map(own),
    ...wideOnly,
    {
      column: 'NOTE',
      meaning:
        'What a person should know first; (+2) says that there are two more in show or wide.',
    },
  ];
}

function wide(column: string, meaning: string): ExplainedColumn {
  return { column, meaning, where: 'wide' };
}

const wideOnly: readonly ExplainedColumn[] = [
  wide('MODE', 'exclusive, shared (readers), semaphore (permits) or latch.'),
  wide('LIBRARY', 'Whose layout the record has: fencepost conventions lists them.'),
  wide('CONFIDENCE', 'How surely the layout was told; low refuses a release until it is settled.'),
  wide('COULD-BE', 'Other layouts that the same record fits.'),
  wide('SERVER', 'Which server answered, and its role.'),
  wide('EXPECT', 'Names exactly this grant, for release --expect.'),
];

const words =
  'Everywhere "?" is unknown, "none" is known to be absent, 0 is counted, "–" does not apply.';
const titleCells = 12;

/** Lines of at most `columns` cells. */
export function explainText(
  backend: string,
  explained: readonly ExplainedColumn[],
  columns: number,
): readonly string[] {
  const rows = explained.flatMap(({ column, meaning, where }) => {
    const text = where === undefined ? meaning : `(${where}) ${meaning}`;
    return hang(padCells(column, titleCells) + text, titleCells, columns);
  });
  return [`${backend}:`, ...rows, ...hang(words, 0, columns)];
}
