/** Predicts what the database changes along with a write, and follows foreign keys to other tables. */
import { amount } from '../../../../base/domain/amount.ts';
import { valueOf, type Known } from '../../../../base/domain/known.ts';
import type { ReleaseEffect } from '../../../../locks/model/effect.ts';
import { stringToText } from '../../../../base/domain/text.ts';
import type { SqlContext } from '../context.ts';
import { behaviorOf, countRows, maxCountedRows, refersTo } from './reads.ts';
import type {
  ColumnBehavior,
  IncomingKey,
  ReferentialAction,
  TableBehavior,
  TableHook,
  QualifiedTable,
  WriteEvent,
} from './table-behavior.ts';

export interface RowWrite {
  readonly table: QualifiedTable;
  readonly event: WriteEvent;
  /** Selects the rows, from the table with the alias `t`. */
  readonly condition: string;
  /** The quoted columns that an update assigns. */
  readonly columns: readonly string[];
  /** The indexed columns, if they are known. A foreign key can refer only to these. */
  readonly indexed?: readonly string[] | undefined;
}

/** A write with what its table adds to it. */
interface Step extends RowWrite {
  readonly behavior: TableBehavior;
  /** The row may move to another partition, by a delete and an insert. */
  readonly moves: boolean;
  /** The number of foreign keys that led here. */
  readonly depth: number;
}

const maxDepth = 8;
const maxSearchMs = 10_000;
const deletingStatement = /\bdelete\s+(?:\w+\s+)?from\b|\btruncate\s+[\w"`]/i;

export async function writeEffects(
  context: SqlContext,
  write: RowWrite,
): Promise<readonly ReleaseEffect[]> {
  const effects = await new EffectSearch(context).visit(write, 0);
  // Two foreign keys can lead to one trigger, but each has its own rows.
  return effects.filter(
    ({ text, rows }, at) =>
      rows !== undefined || effects.findIndex((one) => one.text === text) === at,
  );
}

class EffectSearch {
  readonly #context: SqlContext;
  readonly #deadlineMs = performance.now() + maxSearchMs;

  constructor(context: SqlContext) {
    this.#context = context;
  }

  /** @param isEmpty the statement runs, but matches no row */
  async visit(write: RowWrite, depth: number, isEmpty = false): Promise<ReleaseEffect[]> {
    const { table } = write;
    const read = await behaviorOf(this.#context, table);
    if (read.kind === 'unknown')
      return [
        lasting('unknown', table, `the definition of ${table.name} is unknown: ${read.reason}`),
      ];
    const behavior = read.value;
    const computed = computedColumns(behavior, write);
    const columns = [...write.columns, ...computed.map(({ sql }) => sql)];
    const moves = behavior.columns.some(
      ({ isPartitionKey, sql }) => isPartitionKey === true && columns.includes(sql),
    );
    const step = { ...write, columns, behavior, moves, depth };
    if (isEmpty) return hookEffects(step, true);
    const effects = [
      ...(depth === 0 ? computed.map(computedEffect) : []),
      ...tableEffects(step),
      ...hookEffects(step, false),
      ...(await this.#inheritance(step)),
    ];
    for (const key of behavior.keys) effects.push(...(await this.#follow(step, key)));
    return effects;
  }

  async #follow(step: Step, key: IncomingKey): Promise<ReleaseEffect[]> {
    const isDeleted = countsAsDeleted(step, key);
    if (!isDeleted && !overlaps(step.columns, key.parentColumns)) return [];
    const action = isDeleted ? key.onDelete : key.onUpdate;
    if (step.depth >= maxDepth || performance.now() > this.#deadlineMs) {
      const text = `foreign keys may also change ${key.child.name} and further tables: the search stopped at its limit`;
      return action === 'RESTRICT'
        ? []
        : [{ ...lasting('unknown', key.child, text), harm: 'loses-data' }];
    }
    const deletes = isDeleted && (action === 'CASCADE' || action === 'unknown');
    return this.#cascade(step, action, {
      table: key.child,
      event: deletes ? 'DELETE' : 'UPDATE',
      condition: refersTo(key, step.condition),
      columns: deletes ? [] : key.columns,
    });
  }

  async #cascade(step: Step, action: ReferentialAction, write: RowWrite): Promise<ReleaseEffect[]> {
    const { table } = write;
    const count = await countRows(this.#context, table, write.condition);
    const rows = valueOf(count);
    const affected = rowWords(count, table);
    if (action === 'RESTRICT') {
      const text = `the server may refuse the change, because of a foreign key in ${affected}`;
      return rows === 0
        ? []
        : [{ kind: 'restricted', object: table.name, text, rows, isReversible: true }];
    }
    if (rows === 0)
      return step.behavior.cascadesRunHooks ? this.visit(write, step.depth + 1, true) : [];
    const change =
      write.event === 'DELETE'
        ? 'deletes'
        : `overwrites ${stringToText(write.columns.join(', '))} in`;
    const text =
      action === 'unknown'
        ? `a foreign key whose action is hidden from this account may delete or change ${affected}`
        : `a foreign key (${action}) ${change} ${affected}`;
    return [
      { ...lasting('cascade', table, text), rows, harm: 'loses-data' },
      ...(await this.visit(write, step.depth + 1)),
    ];
  }

  /** Only PostgreSQL has inheritance. A read of the parent omits the columns that a child adds. */
  async #inheritance({ behavior, event, table, condition, depth }: Step): Promise<ReleaseEffect[]> {
    if (behavior.type !== 'inherited' || event === 'INSERT' || depth > 0) return [];
    const isInChild = `${condition} AND tableoid <> ${this.#context.dialect.syntax.literal(table.sql)}::regclass`;
    if (valueOf(await countRows(this.#context, table, isInChild, 1)) === 0) return [];
    const text = `the row is in a table that inherits from ${table.name}, and may have more columns there`;
    const harm = event === 'DELETE' ? 'loses-data' : undefined;
    return [{ ...lasting('inheritance', table, text), harm }];
  }
}

function lasting(
  kind: ReleaseEffect['kind'],
  { name }: QualifiedTable,
  text: string,
): ReleaseEffect {
  return { kind, object: name, text, isReversible: false };
}

function countsAsDeleted({ event, moves }: Step, { deletesOnMove }: IncomingKey): boolean {
  return event === 'DELETE' || (moves && deletesOnMove === true);
}

/** MySQL ignores the case of column names. */
function overlaps(some: readonly string[], others: readonly string[]): boolean {
  return some.some((one) => others.some((other) => one.toLowerCase() === other.toLowerCase()));
}

function rowWords(count: Known<number>, { name }: QualifiedTable): string {
  if (count.kind === 'unknown') return `an unknown number of rows of ${name} (${count.reason})`;
  return `${count.value >= maxCountedRows ? 'at least ' : ''}${amount(count.value, 'row')} of ${name}`;
}

/** The columns that the database changes in an updated row. One can depend on another. */
function computedColumns({ columns }: TableBehavior, write: RowWrite): readonly ColumnBehavior[] {
  if (write.event !== 'UPDATE') return [];
  const isAssigned = ({ sql }: ColumnBehavior): boolean => overlaps([sql], write.columns);
  const changed = new Set(columns.filter((one) => isAssigned(one) || one.isAutoUpdated === true));
  for (const { name } of changed) {
    for (const column of columns)
      if (column.expression?.toLowerCase().includes(name.toLowerCase()) === true)
        changed.add(column);
  }
  return [...changed].filter((one) => !isAssigned(one));
}

function computedEffect({ name }: ColumnBehavior): ReleaseEffect {
  const object = stringToText(name);
  const text = `the database also updates the column ${object}`;
  return { kind: 'computed-column', object, text, isReversible: true };
}

function tableEffects({ table, behavior, event, columns, indexed, moves }: Step): ReleaseEffect[] {
  const { name } = table;
  const effects: ReleaseEffect[] = [];
  if (behavior.type === 'view')
    effects.push(
      lasting('view', table, `${name} is a view: the effects on its tables are unknown`),
    );
  if (behavior.type === 'versioned')
    effects.push(
      lasting('versioning', table, `${name} records the change in its system-versioned history`),
    );
  if (moves) {
    const text = `the row may move to another partition of ${name}`;
    effects.push({ kind: 'partition', object: name, text, isReversible: true });
  }
  const mayCascade = event === 'DELETE' || overlaps(columns, indexed ?? columns);
  if (behavior.keysGap !== undefined && mayCascade)
    effects.push(
      lasting('unknown', table, `unknown foreign keys may refer to ${name}: ${behavior.keysGap}`),
    );
  return effects;
}

function hookEffects(step: Step, isEmpty: boolean): ReleaseEffect[] {
  const { behavior, table, depth } = step;
  if (depth > 0 && !behavior.cascadesRunHooks) return [];
  const effects = behavior.hooks
    .filter(({ isPerStatement }) => isPerStatement || !isEmpty)
    .flatMap((hook) => hookEffect(step, hook) ?? []);
  if (behavior.hooksGap !== undefined)
    effects.push(
      lasting('unknown', table, `the triggers of ${table.name} are unknown: ${behavior.hooksGap}`),
    );
  return effects;
}

/** Strings stay, because they may be executed. */
function withoutComments(source: string): string {
  return source.replaceAll(/('[^']*')|--\s.*|\/\*(?!M?!)[^]*?\*\//g, '$1 ');
}

/** The source of a hook can show that it deletes rows, but never that it is harmless. */
function hookEffect(step: Step, hook: TableHook): ReleaseEffect | undefined {
  const base = { kind: hook.kind, object: stringToText(hook.name), isReversible: false };
  const subject = `${hook.kind} ${base.object} of ${step.table.name}`;
  if (step.depth === 0 && step.event === 'DELETE' && hook.event === 'INSERT')
    return { ...base, text: `an undo would run ${subject}` };
  if (hook.event !== step.event && !step.moves) return undefined;
  if (hook.event === 'UPDATE' && hook.columns.length > 0 && !overlaps(hook.columns, step.columns))
    return undefined;
  return deletingStatement.test(withoutComments(hook.source))
    ? {
        ...base,
        text: `${subject} runs, and has a statement that deletes rows`,
        harm: 'loses-data',
      }
    : { ...base, text: `${subject} runs, and may change any data` };
}
