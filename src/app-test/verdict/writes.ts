/** Tells the work of an operation from its other writes, by what the runs show about their targets. */
import { getOrInsert } from '../../base/domain/get-or-insert.ts';
import type { WrittenObject } from '../../chaos/proxy/facts.ts';
import { without } from '../../base/domain/multiset.ts';
import { timeMsOf, wordsOf } from '../record/cells.ts';
import type {
  EncodedRow,
  OperationRecord,
  RecordedWrite,
  RunResult,
  TableChange,
} from '../record/result.ts';
import { keyColumn } from '../record/rows.ts';
import type { Reference } from './reference.ts';
import { objectOf, columnsOf, idOf, type Covers, type TableName } from './tables.ts';
import { slotOf } from './variation.ts';

/**
 * - `nothing`: no run leaves the written data changed, as with a lock that is released again
 * - `stamp`: the write changes only times and generated values
 */
export type WriteKind = 'nothing' | 'stamp' | 'work';

type Target = Pick<RecordedWrite, 'channel'> & WrittenObject;

function isTarget(target: Target, { channel, name }: TableName, column?: string): boolean {
  const isNamed = name === target.name || objectOf(name) === target.name;
  const isColumn = (one: string): boolean =>
    `${column ?? one}.`.toLowerCase().startsWith(`${one}.`);
  return channel === target.channel && isNamed && (target.columns?.some(isColumn) ?? true);
}

/** The tables and columns that these requests wrote. */
export function writtenBy(writes: readonly RecordedWrite[]): Covers {
  const targets = writes.flatMap(({ channel, objects = [] }) =>
    objects.map((one) => ({ channel, ...one })),
  );
  return (table, column) => targets.some((target) => isTarget(target, table, column));
}

export class WriteKinds {
  readonly #reference: Reference;
  readonly #runs: readonly RunResult[];
  readonly #covers: Covers;
  readonly #uncovered: WriteKind;
  readonly #kinds = new Map<string, WriteKind>();

  /** @param uncovered the kind of a write to something that is ignored or masked */
  constructor(reference: Reference, trial: RunResult, covers: Covers, uncovered: WriteKind) {
    this.#reference = reference;
    this.#runs = [trial, ...reference.baseline.runs];
    this.#covers = covers;
    this.#uncovered = uncovered;
  }

  /** The writes of one kind of an operation. Those before a refused acquire do not count as work. */
  of({ writes, refusedLock }: OperationRecord, kind: WriteKind): readonly RecordedWrite[] {
    return writes.filter(
      (write) =>
        write.role !== 'start-up' &&
        !(refusedLock && write.role === 'before-lock' && kind === 'work') &&
        this.#kindOf(write) === kind,
    );
  }

  #kindOf({ channel, objects, role }: RecordedWrite): WriteKind {
    const { compared, lock } = this.#reference.baseline;
    const isLock = lock === 'recognized' && (role === 'acquire' || role === 'lock');
    const tables = this.#runs.every(({ changes }) => changes) ? compared[channel] : undefined;
    if (isLock && role === 'acquire') return 'nothing';
    if (objects === undefined || tables === undefined) return isLock ? 'nothing' : 'work';
    const kinds = objects.map((object): WriteKind => {
      const target = { channel, ...object };
      if (!this.#covers(target)) return this.#uncovered;
      // A view or a partitioned table changes rows under another name.
      const isTable =
        tables === 'all' || tables.some((name) => isTarget(target, { channel, name }));
      if (!isTable) return 'work';
      return getOrInsert(this.#kinds, JSON.stringify(target), () => this.#changesIn(target));
    });
    return strongest(kinds);
  }

  #changesIn(target: Target): WriteKind {
    const kinds = this.#runs.flatMap((run) =>
      (run.changes ?? [])
        .filter((table) => isTarget(target, table))
        .flatMap((table) =>
          columnsOf([...table.added, ...table.removed])
            .filter((column) => isTarget(target, table, column))
            .map((column) => this.#columnKind(table, column, run)),
        ),
    );
    return strongest(kinds);
  }

  #columnKind(table: TableChange, column: string, run: RunResult): WriteKind {
    const reference = this.#reference;
    if (reference.isLock(table)) return 'nothing';
    const cellsOf = (rows: readonly EncodedRow[]) => rows.map((row) => row[column] ?? null);
    const added = without(cellsOf(table.added), cellsOf(table.removed));
    const isDeleted = table.added.length < table.removed.length;
    if (added.length === 0 && !isDeleted) return 'nothing';
    if (reference.variation.isMasked(table, column) || !this.#covers(table, column))
      return this.#uncovered;
    const isStamp = (cell: string | null): boolean =>
      wordsOf(cell).length === 1 &&
      (wordsOf(cell)[0] ?? []).some((token, part) => {
        const role = reference.variation.roleOf(slotOf(idOf(table), column, 0, part), token, run);
        return role === 'any'
          ? !Number.isNaN(timeMsOf(token)) || !token.startsWith('n')
          : role !== 'constant';
      });
    const isName = column === keyColumn && reference.baseline.compared[table.channel] === 'all';
    return !isDeleted && (isName || added.every(isStamp)) ? 'stamp' : 'work';
  }
}

function strongest(kinds: readonly WriteKind[]): WriteKind {
  return (['work', 'stamp'] as const).find((kind) => kinds.includes(kind)) ?? 'nothing';
}
