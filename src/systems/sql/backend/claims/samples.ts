/** The bounded queries that find claimed rows. Each reads a limited number of rows, whatever the size of the table. */
import { groupBy } from '../../../../base/domain/group-by.ts';
import { valueOf } from '../../../../base/domain/known.ts';
import { orUnknown, type Row } from '../../client/connection.ts';
import type { SqlContext } from '../context.ts';
import type { SqlColumn, Syntax } from '../dialect.ts';
import { cellOf, claimMarks, progressMarks, unsetValues, type Cells } from './marks.ts';
import { markerFields, roleFields, runTimesOf, type ClaimRoles } from './roles.ts';
import { cellList, toCells } from './row-image.ts';
import { settingStems } from './settings.ts';
import { fieldText, quotedWords, uniqueKeyOf, type TableField, type TableIndex } from './shapes.ts';
import { phaseOfState } from './vocabulary.ts';

export interface SampleLimits {
  /** How many of the newest rows are searched. */
  readonly rows: number;
  readonly timeoutMs: number;
}

export const briefSample: SampleLimits = { rows: 10_000, timeoutMs: 1000 };
export const deepSample: SampleLimits = { rows: 200_000, timeoutMs: 4000 };
export const maxClaims = 1000;
const maxSignatures = 500;
const maxIndexedStates = 30;

function readBounded(
  { connection, dialect, database, signal }: SqlContext,
  query: string,
  { timeoutMs } = briefSample,
): Promise<readonly Row[]> {
  return connection.read(dialect.search.bounded(query, timeoutMs, database), signal);
}

function columnList(roles: ClaimRoles): string {
  return roleFields(roles)
    .map(({ sql }) => sql)
    .join(', ');
}

function newest(roles: ClaimRoles, rows: number): string {
  const order = uniqueKeyOf(roles.shape)
    ?.map(({ sql }) => `${sql} DESC`)
    .join(', ');
  return `(SELECT ${columnList(roles)} FROM ${roles.shape.sql} ${order === undefined ? '' : `ORDER BY ${order}`} LIMIT ${rows}) s`;
}

/** A short text with all that `claimMarks` needs, so that the server can group the rows by it. */
function signature(syntax: Syntax, roles: ClaimRoles): string {
  const text = (field: TableField): string => fieldText(syntax, field);
  const part = (sql: string): string => `REPLACE(LEFT(COALESCE(${sql}, ''), 100), '|', ' ')`;
  const unset = unsetValues.map((one) => syntax.literal(one)).join(', ');
  const run = runTimesOf(roles);
  const ifEarlierRun = (field: TableField): string =>
    field === run?.ended ? `WHEN ${field.sql} < ${run.started.sql} THEN ''` : '';
  const parts = [
    ...roles.states.map((field) => part(text(field))),
    ...markerFields(roles).map(
      (field) =>
        `CASE ${ifEarlierRun(field)} WHEN LOWER(${text(field)}) NOT IN (${unset}) THEN '1' ELSE '' END`,
    ),
  ];
  const { name, value } = roles.setting ?? {};
  if (name && value) {
    const isNamed = settingStems
      .map((stem) => `LOWER(${text(name)}) LIKE '%${stem}%'`)
      .join(' OR ');
    parts.push(
      ...[name, value].map((field) => part(`CASE WHEN ${isNamed} THEN ${text(field)} END`)),
    );
  }
  return syntax.text({
    sql: `CONCAT_WS('|', ${[...parts, "''"].join(', ')})`,
    kind: 'text',
    nullable: false,
  });
}

export interface TableSample {
  readonly roles: ClaimRoles;
  readonly rows: number;
  readonly claimedRows: number;
  /** Of the claimed rows. */
  readonly signatures: readonly string[];
  /** No value of the main state has a known meaning, as with numbers. */
  readonly hasCodedStates: boolean;
  readonly isComplete: boolean;
}

/** One statement for all tables. */
export async function sampleTables(
  context: SqlContext,
  tables: readonly ClaimRoles[],
  limits: SampleLimits,
): Promise<readonly TableSample[]> {
  const queries = tables.map(
    (roles, index) =>
      `(SELECT ${index}, ${signature(context.dialect.syntax, roles)}, COUNT(*) FROM ${newest(roles, limits.rows)} GROUP BY 2 LIMIT ${maxSignatures})`,
  );
  const byTable = groupBy(
    await readBounded(context, queries.join(' UNION ALL '), limits),
    ([index]) => Number(index),
  );
  const count = (groups: readonly Row[]): number =>
    groups.reduce((sum, row) => sum + Number(row[2]), 0);
  return tables.map((roles, index) => {
    const groups = byTable.get(index) ?? [];
    const fields = [
      ...roles.states,
      ...markerFields(roles),
      ...(roles.setting ? [roles.setting.name, roles.setting.value] : []),
    ];
    const claimed = groups.filter(
      ([, text]) => claimMarks(roles, toCells(fields, (text ?? '').split('|'))).length > 0,
    );
    return {
      roles,
      rows: count(groups),
      claimedRows: count(claimed),
      signatures: claimed.map(([, text]) => text ?? ''),
      hasCodedStates:
        roles.states.length > 0 &&
        groups.length > 0 &&
        groups.every(([, text]) => phaseOfState(text?.split('|')[0] ?? null) === 'unknown'),
      isComplete: count(groups) < limits.rows && groups.length < maxSignatures,
    };
  });
}

async function readCells(
  context: SqlContext,
  roles: ClaimRoles,
  source: string,
  limits?: SampleLimits,
): Promise<readonly Cells[]> {
  const fields = roleFields(roles);
  const rows = await readBounded(
    context,
    `SELECT ${cellList(context.dialect.syntax, fields, 1000)} FROM ${source} LIMIT ${maxClaims}`,
    limits,
  );
  return rows.map((row) => toCells(fields, row));
}

/** The newest rows show how waiting and finished rows look. None if they cannot be read in time. */
export async function readPeers(context: SqlContext, roles: ClaimRoles): Promise<readonly Cells[]> {
  return valueOf(await orUnknown(readCells(context, roles, newest(roles, maxClaims)))) ?? [];
}

/** The claimed rows of the sample and, in a larger table, those that an index leads to. */
export async function readClaimed(
  context: SqlContext,
  { roles, signatures, isComplete }: TableSample,
  limits: SampleLimits,
): Promise<readonly Cells[]> {
  const { syntax, search } = context.dialect;
  const sources =
    signatures.length === 0
      ? []
      : [
          `${newest(roles, limits.rows)} WHERE ${signature(syntax, roles)} IN (${signatures.map((one) => syntax.literal(one)).join(', ')})`,
        ];
  for (const index of isComplete ? [] : roles.shape.indexes) {
    const from = `${roles.shape.sql} t ${search.indexHint(index.name)}`;
    // Only the index has this order, so the server does not filter a scan of the table instead.
    const order = index.fields.flatMap((one) => (one ? `t.${one.sql}` : [])).join(', ');
    if (index.fields.includes(undefined)) continue;
    for (const condition of await indexedConditions(context, roles, index, from))
      sources.push(`${from} WHERE ${condition} ORDER BY ${order}`);
  }
  const byKey = new Map<string, Cells>();
  for (const source of sources)
    for (const cells of await readCells(context, roles, source, limits))
      byKey.set(JSON.stringify(roles.keys.map((key) => cellOf(cells, key))), cells);
  return [...byKey.values()].filter((cells) => claimMarks(roles, cells).length > 0);
}

/** Conditions for claimed rows that the index answers without reading other rows. */
async function indexedConditions(
  context: SqlContext,
  roles: ClaimRoles,
  { fields, predicate }: TableIndex,
  from: string,
): Promise<readonly string[]> {
  // A partial index serves if its predicate only selects values of one column.
  const [, tested] =
    /^\(*"?(\w+)"?(?:\)::text)?(?: = (?!.* (?:AND|OR) )| IS NOT NULL\)$|$)/.exec(predicate ?? '') ??
    [];
  const field =
    predicate === null ? fields[0] : roles.shape.fields.find(({ name }) => name === tested);
  if (field === undefined) return [];
  if (roles.states.includes(field)) {
    const values =
      predicate === null ? await indexedValues(context, field, from) : quotedWords(predicate);
    return values
      .filter((value) => progressMarks(roles, toCells([field], [value])).length > 0)
      .map((value) => `${field.sql} = ${context.dialect.syntax.literal(value)}`);
  }
  if (
    ![...roles.flags, ...roles.locks, roles.owner].includes(field) ||
    / = (?!true)/.test(String(predicate))
  )
    return [];
  return [`${field.sql} ${isSetTests[field.kind] ?? 'IS NOT NULL'}`];
}

const isSetTests: Readonly<Partial<Record<SqlColumn['kind'], string>>> = {
  boolean: '= TRUE',
  number: '> 0',
  text: "> ''",
};

/** Skips through the index, with one lookup for each distinct value. */
async function indexedValues(
  context: SqlContext,
  field: TableField,
  from: string,
): Promise<readonly string[]> {
  // MySQL sorts an enum by position, but compares it as text.
  if (field.type === 'enum' && field.choices.length > 0) return field.choices;
  const { syntax } = context.dialect;
  const values: string[] = [];
  while (field.kind !== 'number' && values.length < maxIndexedStates) {
    const last = values.at(-1);
    const after = last === undefined ? 'IS NOT NULL' : `> ${syntax.literal(last)}`;
    const [row] = await readBounded(
      context,
      `SELECT ${syntax.text(field)} FROM ${from} WHERE ${field.sql} ${after} ORDER BY t.${field.sql} LIMIT 1`,
    );
    if (row === undefined) break;
    values.push(row[0] ?? '');
  }
  return values;
}
