/** `ls --explain`: what each column of a listing means on one kind of lock service. */
import type { ColumnMeanings } from '../../locks/model/column-meanings.ts';
import { hang, padCells } from '../../base/platform/terminal/width.ts';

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
    {
      column: 'TARGET',
      meaning: 'The lock service that stores the lock.',
      where: 'several targets',
    },
    ...(['NAME', 'STATE', 'OWNER', 'TTL'] as const).map(own),
    wide('UNTIL', "When the lease expires unless it is renewed, in this machine's clock time."),
    own('HELD'),
    wide(
      'SINCE',
      'When the lock was acquired, in this machine\'s clock time. "≤" means at or before that time.',
    ),
    ...(['WAITERS', 'FENCE'] as const).map(own),
    ...wideOnly,
    {
      column: 'NOTE',
      meaning:
        'The most important note about the lock. (+2) means that `show` or -o wide prints two more.',
    },
  ];
}

function wide(column: string, meaning: string): ExplainedColumn {
  return { column, meaning, where: 'wide' };
}

const wideOnly: readonly ExplainedColumn[] = [
  wide('MODE', 'exclusive, shared (readers), semaphore (permits) or latch.'),
  wide('LIBRARY', 'The library whose convention the lock matches. See `fencepost conventions`.'),
  wide(
    'CONFIDENCE',
    'How certain the convention match is. If it is low, confirm the convention with --convention to release the lock.',
  ),
  wide('COULD-BE', 'Other conventions that also match the record.'),
  wide('SERVER', 'The server that responded, and its role.'),
  wide('EXPECT', 'A token that identifies this grant. Pass it to `release --expect`.'),
  wide(
    'RENEWED',
    'The time since the last renewal or ping, or since the grant if there was none. ≥ and ≤ mark a bound.',
  ),
  wide('WAITED', 'The longest time for which one of the present waiters has waited.'),
];

const words =
  'In every column, "?" means unknown, "none" means absent, 0 is an exact count, and "–" means not applicable.';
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
