/** Compares the values of `--set` with what their columns contain, and with what the database then stored. */
import { valueOf } from '../../../../base/domain/known.ts';
import type { ReleaseEffect } from '../../../../locks/model/effect.ts';
import { stringToText } from '../../../../base/domain/text.ts';
import { cellOf, isCellSet, type Cells } from '../claims/marks.ts';
import { isTimeField } from '../claims/roles.ts';
import type { RowChange } from '../claims/row-change.ts';
import { shownCell, shownPair } from '../claims/row-image.ts';
import { fieldValue, type TableField } from '../claims/shapes.ts';
import { phaseOfState } from '../claims/vocabulary.ts';
import type { SqlContext } from '../context.ts';
import { behaviorOf, countRows } from './reads.ts';

type Value = string | null;
type Finding = Pick<ReleaseEffect, 'text' | 'harm'>;

const maxShownValues = 6;

export async function foreignValues(
  context: SqlContext,
  change: RowChange,
): Promise<readonly ReleaseEffect[]> {
  const effects: ReleaseEffect[] = [];
  for (const [field, { text: value }] of change.given) {
    const finding =
      (await tooLong(context, change, field, value)) ??
      (await unusual(context, change, field, value));
    if (finding !== undefined)
      effects.push({
        kind: 'foreign-value',
        object: stringToText(field.name),
        isReversible: true,
        ...finding,
      });
  }
  return effects;
}

async function tooLong(
  context: SqlContext,
  { view }: RowChange,
  field: TableField,
  value: Value,
): Promise<Finding | undefined> {
  const columns = valueOf(await behaviorOf(context, view.roles.shape))?.columns ?? [];
  const { maxChars = Infinity } = columns.find(({ sql }) => sql === field.sql) ?? {};
  if (field.kind !== 'text' || Array.from(value ?? '').length <= maxChars) return undefined;
  const text = `the new value of ${stringToText(field.name)} does not fit in its ${maxChars} characters`;
  return { text, harm: 'strands-job' };
}

async function unusual(
  context: SqlContext,
  change: RowChange,
  field: TableField,
  value: Value,
): Promise<Finding | undefined> {
  const { roles, cells } = change.view;
  const usual = usualValues(change, field, value);
  if (usual.length === 0 || usual.some((one) => isSameValue(field, value, one))) return undefined;
  if (await hasRowWith(context, change, field, value)) return undefined;
  const shown = (one: Value): string =>
    one === '' ? "''" : (shownCell(roles, field, new Map(cells).set(field.name, one)) ?? 'NULL');
  const examples = usual.slice(0, maxShownValues).map(shown).join(', ');
  const isDoubtful = !roles.states.includes(field) || contradictsStates(value, usual);
  return {
    text: `no row with ${stringToText(field.name)}=${shown(value)} was found, so workers may ignore this one (the column has ${examples})`,
    harm: isDoubtful ? 'strands-job' : undefined,
  };
}

/** Workers select rows by their state, and by one way to say "no owner". Other columns take any value. */
function usualValues(
  { view, described }: RowChange,
  field: TableField,
  value: Value,
): readonly Value[] {
  const { roles, peers, cells } = view;
  if (roles.states.includes(field)) {
    const seen = [...peers, cells].map((one) => cellOf(one, field));
    const declared = [field.choices, described?.table.description.values?.free ?? []].flat();
    return [...new Set([...seen, ...declared])];
  }
  const isMark = [roles.owner, ...roles.locks, ...roles.flags].includes(field);
  if (!isMark || isCellSet(new Map([[field.name, value]]), field)) return [];
  const unmarked = peers.filter((one) => !isCellSet(one, field));
  return [...new Set(unmarked.map((one) => cellOf(one, field)))];
}

/** The sample has only the newest rows. */
async function hasRowWith(
  context: SqlContext,
  { view }: RowChange,
  field: TableField,
  value: Value,
): Promise<boolean> {
  const { syntax } = context.dialect;
  const condition =
    value === null
      ? `${field.sql} IS NULL`
      : `${field.sql} = ${fieldValue(syntax, field, value)} AND ${syntax.equals(field, value)}`;
  return valueOf(await countRows(context, view.roles.shape, condition, 1)) === 1;
}

/** An empty queue has no waiting row, so a missing state is wrong only if the other states suggest it. */
function contradictsStates(value: Value, usual: readonly Value[]): boolean {
  const phase = phaseOfState(value);
  const phases = usual.map(phaseOfState);
  if (phase === 'unknown') return usual.length > 1 || !phases.includes('unknown');
  const letterCase = (text: Value): string =>
    [/[a-z]/, /^[A-Z]/].map((one) => one.test(text ?? '')).join();
  if (usual.every((one) => letterCase(one) !== letterCase(value))) return true;
  return phase === 'waiting' && phases.includes('waiting');
}

/** Types that the server writes in its own notation, such as JSON, are compared only with NULL. */
function isSameValue(field: TableField, given: Value, stored: Value): boolean {
  if (given === null || stored === null) return given === stored;
  if (field.kind === 'number') return Number(given) === Number(stored);
  if (field.kind === 'boolean') return /^\s*(?:[ty1]|on)/i.test(given) === (stored === 'true');
  // Outside strict mode, MySQL stores an invalid time as zeros.
  if (isTimeField(field)) return !stored.startsWith('0000') || given.startsWith('0');
  if (field.type === 'char' || field.type === 'bpchar') return given.trimEnd() === stored;
  return (field.kind !== 'text' && field.type !== 'enum') || given === stored;
}

/** Describes each value that the database truncated, rounded or replaced. */
export function alteredValues({ view, given }: RowChange, stored: Cells): readonly string[] {
  return [...given].flatMap(([field, { text }]) => {
    if (isSameValue(field, text, cellOf(stored, field))) return [];
    const planned = shownPair(view.roles, field, new Map(stored).set(field.name, text));
    return `the database stored ${shownPair(view.roles, field, stored)} instead of ${planned}`;
  });
}
