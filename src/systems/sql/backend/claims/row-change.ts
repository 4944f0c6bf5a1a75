/** Combines the release of a convention, if there is one, with the operator's `--set` and `--delete-row`. Pure. */
import { UsageError } from '../../../../base/domain/errors.ts';
import {
  missingValue,
  type RowAlternative,
  type RowEdit,
  type RowPreview,
} from '../../../../locks/model/row.ts';
import { parseText, stringToText, type Text } from '../../../../base/domain/text.ts';
import { deletesRow } from '../../conventions/lease-table.ts';
import type { Syntax } from '../dialect.ts';
import { assignedValues, hasGrant, type LeaseRow } from '../row-statements.ts';
import { rawText } from '../rows.ts';
import type { LeaseTable } from '../tables.ts';
import { cellOf, claimMarks, progressMarks, type Cells } from './marks.ts';
import { busyStates, failedValues, offeredValues, switchedOff, missingEnd } from './offer.ts';
import { isTimeField, runTimesOf, type ClaimRoles } from './roles.ts';
import { hasDigest, shownPair } from './row-image.ts';
import { rowCondition, type RowView } from './row-view.ts';
import { isProgressSetting } from './settings.ts';
import { fieldValue, type TableField } from './shapes.ts';
import { candidatesFor } from './candidates.ts';

interface Assignment {
  readonly sql: string;
  /** The new value, or the expression that computes it. */
  readonly text: string | null;
}

export interface RowChange {
  readonly view: RowView;
  readonly described: DescribedRow | undefined;
  readonly deletes: boolean;
  readonly assigned: ReadonlyMap<TableField, Assignment>;
  /** Those of `assigned` that come from `--set`. */
  readonly given: ReadonlyMap<TableField, Assignment>;
  readonly statement: string;
  readonly preview: RowPreview;
}

export interface DescribedRow {
  readonly table: LeaseTable;
  readonly row: LeaseRow;
}

const noEdit: RowEdit = { set: [], deletes: false };
const deletion: RowEdit = { set: [], deletes: true };

/** @throws {UsageError} `bad-set` */
export function planRowChange(
  syntax: Syntax,
  view: RowView,
  described: DescribedRow | undefined,
  edit = noEdit,
): RowChange {
  const { roles, cells } = view;
  const deletes = isDeleted(described, edit);
  const given = new Map(edit.set.map((text) => parseSet(syntax, view, described, text)));
  if (given.size < edit.set.length)
    throw badSet('--set names a column twice', 'give each column once');
  const assigned = new Map([
    ...(described && !deletes ? ownAssignments(view, described) : []),
    ...given,
  ]);
  const after = cellsAfter(cells, assigned);
  const conditions = [
    described ? hasGrant(described.table, described.row) : rowCondition(syntax, view),
  ];
  if (edit !== noEdit) conditions.push(hasDigest(syntax, roles.shape, view.digest));
  const pairs = (fields: Iterable<TableField>, values: Cells): Text[] =>
    [...fields].map((field) => shownPair(roles, field, values));
  const where = `WHERE ${conditions.join(' AND ')}`;
  if (deletes)
    return {
      view,
      described,
      deletes,
      assigned,
      given,
      statement: `DELETE FROM ${roles.shape.sql} ${where}`,
      preview: {
        before: pairs(roles.shape.fields, cells),
        after: undefined,
        needsValues: false,
        offered: edit,
      },
    };
  const problem = problemOf(view, described, after);
  const list = [...assigned].map(([field, { sql }]) => `${field.sql} = ${sql}`).join(', ');
  return {
    view,
    described,
    deletes,
    assigned,
    given,
    statement: `UPDATE ${roles.shape.sql} t SET ${list} ${where}`,
    preview: {
      before: pairs(assigned.keys(), cells),
      after: pairs(assigned.keys(), after),
      problem,
      ...offers(view, edit, assigned, problem),
    },
  };
}

function cellsAfter(cells: Cells, assigned: RowChange['assigned']): Cells {
  return new Map([...cells, ...[...assigned].map(([{ name }, { text }]) => [name, text] as const)]);
}

function isDeleted(described: DescribedRow | undefined, edit: RowEdit): boolean {
  if (described === undefined) return edit.deletes;
  const { description, convention } = described.table;
  const deletes = deletesRow(description);
  if (deletes ? edit.set.length === 0 : !edit.deletes) return deletes;
  throw badSet(
    `the convention "${convention.id}" ${deletes ? 'deletes' : 'keeps'} the row`,
    `remove ${deletes ? '--set' : '--delete-row'}`,
  );
}

function ownAssignments(
  { roles }: RowView,
  { table, row }: DescribedRow,
): readonly (readonly [TableField, Assignment])[] {
  return assignedValues(table, row).flatMap(([column, sql]) => {
    const field = roles.shape.fields.find((one) => one.sql === column.sql);
    const shown =
      column === table.columns.expiry
        ? '(expired)'
        : table.syntax.display(sql).replace(/^'([^']*)'$/, '$1');
    return field ? [[field, { sql, text: sql === 'NULL' ? null : shown }] as const] : [];
  });
}

/** A library's own recovery is known to work. */
function problemOf(
  view: RowView,
  described: DescribedRow | undefined,
  after: Cells,
): string | undefined {
  const { roles, cells } = view;
  if (described !== undefined && described.table.recovery.length > 0) return undefined;
  const unchanged = busyStates(view).filter(
    (field) => cellOf(after, field) === cellOf(cells, field),
  );
  // A convention with a `held` column says itself what a free row is.
  const [busy] = [...progressMarks(roles, after), ...unchanged].filter(
    ({ sql }) => sql !== described?.table.columns.held?.sql,
  );
  if (busy !== undefined)
    return `the row would stay in progress (${shownPair(roles, busy, after)}), so no worker would take it again`;
  const ended = missingEnd(view, after);
  if (ended !== undefined)
    return `the row would be finished without ${stringToText(ended.name)}, which the other finished rows have`;
  const [mark] = described ? [] : claimMarks(roles, after);
  return mark && `the row would stay claimed (${shownPair(roles, mark, after)})`;
}

function offers(
  view: RowView,
  edit: RowEdit,
  assigned: RowChange['assigned'],
  problem: string | undefined,
): Pick<RowPreview, 'needsValues' | 'offered' | 'alternatives' | 'candidates'> {
  if (assigned.size > 0 && problem === undefined) return { needsValues: false, offered: edit };
  const offered = completed(view, edit, assigned);
  if (assigned.size > 0)
    return { needsValues: false, offered, candidates: candidatesFor(view, [offered]) };
  const failed = toSet(failedValues(view));
  const alternatives: RowAlternative[] = [];
  if (failed.length > 0 && failed.join() !== offered.set.join())
    alternatives.push({ purpose: 'end the work', set: failed, deletes: false });
  if (!offered.deletes && isDisposable(view.roles))
    alternatives.push({ purpose: 'delete the row', set: [], deletes: true });
  const candidates = candidatesFor(view, [offered, ...alternatives]);
  return { needsValues: true, offered, alternatives, candidates };
}

/** Deleting a schedule, or an account that is being synchronized, would lose more than one run. */
function isDisposable(roles: ClaimRoles): boolean {
  const isSchedule = (roles.times.lastRun ?? runTimesOf(roles)) !== undefined;
  return roles.setting !== undefined || (roles.isWork && !isSchedule);
}

function toSet(values: Iterable<readonly [TableField, string]>): readonly string[] {
  return [...values].map(([{ name }, value]) => stringToText(`${name}=${value}`));
}

/** A setting that is a switch or a state is changed, and not deleted. */
function settingEdit({ roles, cells }: RowView): RowEdit | undefined {
  const { setting } = roles;
  if (setting === undefined || !claimMarks(roles, cells).includes(setting.value)) return undefined;
  const value = cellOf(cells, setting.value) ?? '';
  const off = isProgressSetting(cellOf(cells, setting.name) ?? '', value)
    ? missingValue
    : switchedOff.get(value);
  return off === undefined || setting.isMigration
    ? deletion
    : { set: toSet([[setting.value, off]]), deletes: false };
}

function completed(view: RowView, edit: RowEdit, assigned: RowChange['assigned']): RowEdit {
  const { roles } = view;
  const whole = roles.rowIsLock ? deletion : settingEdit(view);
  if (whole !== undefined && !view.isDescribed) return whole;
  const ended = missingEnd(view, cellsAfter(view.cells, assigned));
  const values = ended ? new Map(failedValues(view)).set(ended, 'now') : offeredValues(view);
  const more = [...values].filter(([field]) => !assigned.has(field));
  const set = [...edit.set, ...toSet(more)];
  return {
    set:
      set.length === 0
        ? [`${stringToText(roles.states[0]?.name ?? 'COLUMN')}=${missingValue}`]
        : set,
    deletes: false,
  };
}

function parseSet(
  syntax: Syntax,
  { roles: { shape }, keys }: RowView,
  described: DescribedRow | undefined,
  text: string,
): readonly [TableField, Assignment] {
  const [name = '', ...rest] = rawText(text).split('=');
  const field =
    shape.fields.find((one) => one.name === name) ??
    shape.fields.find((one) => one.name.toLowerCase() === name.toLowerCase());
  if (field === undefined)
    throw badSet(
      `--set: table ${shape.name} has no column "${stringToText(name)}"`,
      stringToText(`its columns are ${shape.fields.map((one) => one.name).join(', ')}`),
    );
  const fixed = described
    ? [...described.table.keys, described.table.columns.fence, described.table.columns.version]
    : [];
  if (field.isGenerated || [...keys, ...fixed].some((one) => one?.sql === field.sql))
    throw badSet(
      `--set cannot change "${stringToText(name)}": it is a key, a fencing token or a generated column`,
      'leave that column out',
    );
  const value = rest.join('=');
  const problem = valueProblem(field, value);
  if (problem !== undefined)
    throw badSet(
      `--set ${parseText(text)}: ${stringToText(problem)}`,
      'give the value that a waiting row has',
    );
  return [field, assignmentOf(syntax, field, value)];
}

/** MySQL would store a wrong value as 0 or '', unless it is in strict mode. */
function valueProblem(
  { nullable, kind, type, choices }: TableField,
  value: string,
): string | undefined {
  if (value === missingValue || value.includes('\0')) return 'this is not a value';
  if (/^null$/i.test(value)) return nullable ? undefined : 'the column does not accept NULL';
  if (kind === 'number' && !/^(?:-?\d+(?:\.\d+)?|true|false)$/i.test(value))
    return 'the column requires a number';
  return type === 'enum' && !choices.includes(value)
    ? `the column accepts ${[...new Set(choices)].join(', ')}`
    : undefined;
}

function assignmentOf(syntax: Syntax, field: TableField, value: string): Assignment {
  if (/^null$/i.test(value)) return { sql: 'NULL', text: null };
  if (isTimeField(field))
    return {
      sql: /^now(?:\(\))?$/i.test(value) ? syntax.now(field, undefined) : syntax.literal(value),
      text: value,
    };
  const text = field.kind === 'number' ? value.replace(/true/i, '1').replace(/false/i, '0') : value;
  return { sql: fieldValue(syntax, field, text), text };
}

function badSet(message: string, hint: string): UsageError {
  return new UsageError(message, { code: 'bad-set', hint });
}
