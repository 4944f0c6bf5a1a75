/** Finds lease tables in the catalogue, by their names and columns. */
import { globMatcher } from '../../../base/domain/glob.ts';
import { valueOf } from '../../../base/domain/known.ts';
import { stringToText, type Text } from '../../../base/domain/text.ts';
import type { ConventionSet } from '../../../locks/conventions/convention-set.ts';
import { hasLockWord, namesAccount } from '../../../locks/conventions/lock-names.ts';
import type { Row } from '../client/connection.ts';
import {
  columnRoles,
  type ColumnFilter,
  type ColumnRole,
  type SqlConvention,
  type TableDescription,
} from '../conventions/lease-table.ts';
import type { SqlColumn, Dialect, Gap, Reader, Syntax } from './dialect.ts';
import { bindRecovery, type RecoveryOutcome } from './recovery.ts';
import { columnNames, tableMisfit, type CatalogueTable, type OwnerTable } from './table-fit.ts';

/** A regular expression for both databases. Tables with such a name or column are compared with the conventions. */
const lockLikePattern = 'lock|mutex|semaphore|lease|leader|claim|reserved|picked|worker';

export interface LeaseTable {
  readonly convention: SqlConvention;
  readonly description: TableDescription;
  readonly syntax: Syntax;
  /** Quoted, with its schema. */
  readonly sql: string;
  /** With its schema, unless that is the default. */
  readonly name: Text;
  /** Precedes the names of its locks. */
  readonly prefix: string;
  readonly keys: readonly SqlColumn[];
  readonly columns: Readonly<Partial<Record<ColumnRole, SqlColumn>>>;
  /** The conditions of `where`. */
  readonly filters: readonly (readonly [SqlColumn, ColumnFilter])[];
  /** The condition of `unless`. */
  readonly isOrphan: string | undefined;
  readonly recovery: readonly RecoveryOutcome[];
  /** The columns to which a user's convention gives no meaning. */
  readonly ignored: readonly SqlColumn[];
  /** Every text column, for the search by word. */
  readonly texts: readonly SqlColumn[];
  /** Where the heartbeats are, if each owner has one for all its rows. */
  readonly owners: OwnerTable | undefined;
  /** Why this may be application data. Undefined for a library's usual table, or a described one. */
  readonly doubt: string | undefined;
}

export interface Catalogue {
  readonly tables: readonly LeaseTable[];
  /** Tables that only have the columns of a convention. They are read only on request. */
  readonly lookalikes: readonly LeaseTable[];
  readonly gaps: readonly Gap[];
}

export async function findTables(
  dialect: Dialect,
  reader: Reader,
  conventions: ConventionSet<SqlConvention>,
): Promise<Catalogue> {
  const { syntax } = dialect;
  const names = new Set([
    ...conventions.custom.flatMap(columnNames),
    // Names such as `id` would select every table.
    ...conventions.every.flatMap(({ description }) =>
      description === undefined ? [] : distinctiveColumns(description),
    ),
  ]);
  const found = await dialect.readColumns(
    reader,
    [...names].map((name) => syntax.literal(name)).join(', '),
    lockLikePattern,
  );
  const gaps: Gap[] =
    found.kind === 'known' ? [] : [{ reason: found.reason, remedy: found.remedy ?? '' }];
  const candidates = groupByTable(valueOf(found) ?? [], syntax);
  const defaultSchema = reader.database.schema;
  return bindConventions(candidates, conventions, { syntax, defaultSchema, gaps });
}

function displayName({ schema, name }: CatalogueTable, defaultSchema: string): string {
  return schema === defaultSchema ? name : `${schema}.${name}`;
}

/** One column of each table of a convention. The longest name is the least likely to be common. */
function distinctiveColumns({ columns, owners, where = {} }: TableDescription): readonly string[] {
  const own = [...columnRoles.flatMap((role) => columns[role] ?? []), ...Object.keys(where)];
  const names = owners
    ? [columns.owner, columns.heartbeat]
    : own.toSorted((a, b) => b.length - a.length).slice(0, 1);
  // Nearly every table of a Rails application has these.
  return names
    .flatMap((name) => name?.toLowerCase() ?? [])
    .filter((name) => !/^(?:id|updated_at)$/.test(name));
}

function bindConventions(
  candidates: readonly CatalogueTable[],
  conventions: ConventionSet<SqlConvention>,
  {
    syntax,
    defaultSchema,
    gaps,
  }: { readonly syntax: Syntax; readonly defaultSchema: string; readonly gaps: Gap[] },
): Catalogue {
  // Only a complete catalogue shows that a table does not exist.
  const isComplete = gaps.length === 0;
  const taken = new Set<CatalogueTable>();
  const [tables, lookalikes]: [LeaseTable[], LeaseTable[]] = [[], []];
  for (const convention of conventions.all) {
    const { description, id } = convention;
    if (description === undefined) continue;
    const isCustom = conventions.custom.includes(convention);
    const named = candidates.filter(nameMatcher(description));
    if (isCustom && named.length === 0 && isComplete)
      gaps.push({
        reason: stringToText(
          `table ${description.table.join(' or ')} does not exist, or lacks the columns that the convention "${id}" requires`,
        ),
        remedy:
          'correct the convention (name a table, not a view), or leave it out for this database',
      });
    // Several filters can each select their own rows of one table.
    const sharesTable = isCustom && description.where !== undefined;
    for (const candidate of named.filter((one) => sharesTable || !taken.has(one))) {
      const table = withOwners(candidate, description, candidates);
      const problem = tableMisfit(table, convention);
      if (problem === undefined) {
        taken.add(candidate);
        const { doubt, isLookalike } = rate(table, convention);
        const bound = bind(table, description, defaultSchema);
        const described = columnNames(convention);
        const ignored = [...table.columns].filter(
          ([name]) => isCustom && !described.includes(name),
        );
        (isLookalike ? lookalikes : tables).push({
          convention,
          description,
          syntax,
          doubt,
          isOrphan: orphanCondition(table, description, candidates),
          ignored: ignored.map(([, column]) => column),
          ...bound,
        });
      } else if (isCustom)
        gaps.push({
          reason: stringToText(`table ${table.name} ${problem}`),
          remedy: `correct the convention "${id}"`,
        });
    }
  }
  return { tables, lookalikes, gaps };
}

/** One schema may have several sets of tables, each with its own prefix. */
function siblingOf(
  table: CatalogueTable,
  glob: string,
  candidates: readonly CatalogueTable[],
): CatalogueTable | undefined {
  const matches = globMatcher([glob]);
  const named = candidates.filter(({ schema, name }) =>
    glob.includes('.')
      ? matches(stringToText(`${schema}.${name}`))
      : schema === table.schema && matches(stringToText(name)),
  );
  const prefix = (one: CatalogueTable): string =>
    one.name.slice(0, Math.max(0, one.name.length - glob.replace('*', '').length));
  return named.find((one) => table.name.startsWith(prefix(one))) ?? named[0];
}

function orphanCondition(
  table: CatalogueTable,
  { unless }: TableDescription,
  candidates: readonly CatalogueTable[],
): string | undefined {
  if (unless === undefined) return undefined;
  const other = siblingOf(table, unless.table, candidates);
  return other === undefined
    ? 'FALSE'
    : `NOT EXISTS (SELECT 1 FROM ${other.sql} o WHERE ${unless.matches})`;
}

/** Adds the columns of the owners' table, as subqueries of a statement in which the table is `t`. */
function withOwners(
  table: CatalogueTable,
  { owners, columns }: TableDescription,
  candidates: readonly CatalogueTable[],
): CatalogueTable {
  if (owners === undefined) return table;
  const other = siblingOf(table, owners.table, candidates);
  const find = (one: CatalogueTable | undefined, name = ''): SqlColumn | undefined =>
    one?.columns.get(name.toLowerCase());
  const [own, owner, heartbeat] = [
    find(table, columns.owner),
    find(other, owners.owner),
    find(other, columns.heartbeat),
  ];
  const merged = new Map(table.columns);
  merged.delete(columns.heartbeat?.toLowerCase() ?? '');
  if (!other || !own || !owner || !heartbeat) return { ...table, columns: merged };
  for (const name of [columns.heartbeat, columns.lease]) {
    const column = find(other, name);
    if (name === undefined || column === undefined) continue;
    const sql = `(SELECT MAX(o.${column.sql}) FROM ${other.sql} o WHERE o.${owner.sql} = t.${own.sql})`;
    merged.set(name.toLowerCase(), { ...column, sql });
  }
  const { sql, name } = other;
  return { ...table, columns: merged, owners: { sql, name, owner, heartbeat } };
}

/** Columns such as `locked_by` or `expiration` are also common in lockouts and ban lists. */
function rate(
  table: CatalogueTable,
  convention: SqlConvention,
): Pick<LeaseTable, 'doubt'> & { readonly isLookalike: boolean } {
  const usual = convention.description?.usual;
  if (usual === undefined) return { doubt: undefined, isLookalike: false };
  const name = stringToText(table.name);
  const hasUsualName = globMatcher(usual.names)(name);
  const expected = [...columnNames(convention), ...(usual.otherColumns ?? [])];
  const further = [...table.columns.keys()].filter((column) => !expected.includes(column));
  const differences = [
    ...(hasUsualName ? [] : ['another name']),
    ...(further.length === 0 ? [] : [`further columns (${further.slice(0, 5).join(', ')})`]),
  ];
  const isRenamed = further.length === 0 && hasLockWord(name) && !namesAccount(name);
  return {
    doubt:
      differences.length === 0
        ? undefined
        : `table ${name} has the columns of the convention "${convention.id}", but ${stringToText(differences.join(' and '))}`,
    isLookalike: !hasUsualName && !isRenamed,
  };
}

/** For a lock that is asked for by name, and for `ls --all`. */
export function everyTable({
  tables,
  lookalikes,
}: Pick<Catalogue, 'tables' | 'lookalikes'>): readonly LeaseTable[] {
  return [...tables, ...lookalikes];
}

function groupByTable(rows: readonly Row[], syntax: Syntax): readonly CatalogueTable[] {
  const tables = new Map<string, CatalogueTable>();
  for (const row of rows) {
    const [schema = '', name = '', column = '', type = '', nullable] = row.map(String);
    const sql = `${syntax.quote(schema)}.${syntax.quote(name)}`;
    const table = tables.get(sql) ?? { schema, name, sql, columns: new Map<string, SqlColumn>() };
    tables.set(sql, table);
    table.columns.set(column.toLowerCase(), {
      sql: syntax.quote(column),
      kind: syntax.kindOf(type),
      nullable: nullable === 'YES',
    });
  }
  return [...tables.values()];
}

function nameMatcher({ table }: TableDescription): (table: CatalogueTable) => boolean {
  const matchesName = globMatcher(table);
  const matchesQualified = globMatcher(table.filter((glob) => glob.includes('.')));
  return ({ schema, name }) =>
    matchesName(stringToText(name)) || matchesQualified(stringToText(`${schema}.${name}`));
}

function bind(
  table: CatalogueTable,
  description: TableDescription,
  defaultSchema: string,
): Omit<LeaseTable, 'convention' | 'description' | 'syntax' | 'doubt' | 'ignored' | 'isOrphan'> {
  const qualified = `${table.schema}.${table.name}`;
  const name = stringToText(displayName(table, defaultSchema));
  const isPrimary = [name, qualified].some(
    (one) => one.toLowerCase() === description.table[0]?.toLowerCase(),
  );
  const find = (column = ''): SqlColumn | undefined => table.columns.get(column.toLowerCase());
  return {
    sql: table.sql,
    owners: table.owners,
    recovery: bindRecovery(description.recovery ?? [], table.columns),
    name,
    filters: Object.entries(description.where ?? {}).flatMap(([name, filter]) => {
      const column = find(name);
      return column === undefined ? [] : [[column, filter] as const];
    }),
    prefix: isPrimary ? '' : `${name}:`,
    texts: [...table.columns.values()].filter(({ kind }) => kind === 'text'),
    keys: description.columns.name.flatMap((column) => find(column) ?? []),
    columns: Object.fromEntries(columnRoles.map((role) => [role, find(description.columns[role])])),
  };
}
