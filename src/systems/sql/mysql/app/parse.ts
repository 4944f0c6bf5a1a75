/** Reads the facts of MySQL and MariaDB statements. */
import {
  assignmentsIn,
  readStructure,
  requiredPredicates,
  type SqlStructure,
  type TableReference,
} from '../../../../base/domain/sql/reader.ts';
import {
  flattened,
  isWord,
  splitAt,
  tokenize,
  wordAt,
  type SqlTokens,
} from '../../../../base/domain/sql/tokens.ts';
import {
  isWritten,
  maxListedValues,
  statementOfKind,
  type Equality,
  type MayWrite,
  type Operand,
  type StatementFacts,
  type StatementKind,
  type TableMention,
} from '../../statements/statement-facts.ts';
import { withNumberedValues, type TokenSyntax } from '../../statements/statement.ts';
import { pureWords } from './pure-words.ts';

type ValueOf = (tokens: SqlTokens | undefined) => Operand;
type Traits = Pick<StatementFacts, 'form' | 'staysInSession'>;

const control: Traits = { form: 'control' };
/** By the first words of a statement. Any other is a program. */
const kindsByWords: readonly (readonly [RegExp, StatementKind, Traits?])[] = [
  [
    /^(?:begin not atomic|set (?:statement|password)|(?:explain|desc|describe) analyze)\b/,
    'program',
  ],
  [/^start transaction\b.* snapshot\b/, 'snapshot', control],
  [/^(?:begin|start transaction)\b/, 'begin', control],
  [/^rollback (?:work )?to\b/, 'rollback-to', control],
  [/^rollback\b/, 'rollback', control],
  [/^commit\b/, 'commit', control],
  [/^xa (?:start|begin)\b/, 'begin'],
  [/^xa rollback\b/, 'rollback'],
  [/^xa commit\b/, 'commit'],
  [/^savepoint\b/, 'savepoint', control],
  [/^release\b/, 'release', control],
  [/^(?:set default role|reset (?:master|slave|replica|binary|persist))\b/, 'session', control],
  [/^(?:set|reset|deallocate)\b/, 'session', { ...control, staysInSession: true }],
  [/^(?:select|show)\b/, 'query', { form: 'read', staysInSession: true }],
  [/^(?:values|table)\b/, 'query', { form: 'read' }],
  [/^use\b/, 'query', { ...control, staysInSession: true }],
  [/^(?:lock|unlock)\b/, 'query', control],
  [/^(?:describe|desc)\b/, 'query', { staysInSession: true }],
  [/^(?:do|explain|prepare|xa)\b/, 'query'],
  [/^(?:insert|replace|update|delete|truncate)\b/, 'write'],
  [/^(?:create|alter|drop|rename)\b/, 'schema'],
];

export function parseStatements(
  sql: string,
  syntax: TokenSyntax,
  mayWrite: MayWrite,
): readonly StatementFacts[] {
  const { text, values } = withNumberedValues(sql, syntax);
  const { statements, isWhole } = tokenize(text);
  // The server may skip an executable comment, and with it a part of a condition.
  const known = /\/\*M?!/.test(sql) ? [] : values;
  const valueOf: ValueOf = ([first, next] = []) =>
    first?.word.startsWith('?') === true && next === undefined
      ? known[Number(first.word.slice(1))]
      : undefined;
  const facts = statements.map((tokens) => {
    const own = factsOf(tokens, valueOf);
    const callsWriter = own.calls.some(mayWrite);
    const callsOnlyPure = !callsWriter && own.calls.every((name) => pureWords.has(name));
    return { ...own, callsWriter, callsOnlyPure, ...(!isWhole && { isUnsure: true }) };
  });
  // A program has any number of results, and its body may have semicolons.
  const program = facts.findIndex(({ kind }) => kind === 'program');
  return program === -1 ? facts : facts.slice(0, program + 1);
}

/** Whether statements may select SERIALIZABLE or READ UNCOMMITTED. A procedure or an expression can hide that. */
export function mayUnhideWrites(statements: readonly StatementFacts[]): boolean {
  return statements.some(
    ({ kind, callsWriter, isolation }) =>
      kind === 'program' ||
      callsWriter === true ||
      ![undefined, 'read committed', 'repeatable read'].includes(isolation),
  );
}

function factsOf(tokens: SqlTokens, valueOf: ValueOf): StatementFacts {
  const structure = readStructure(tokens);
  const { verb, calls, isSure } = structure;
  const words = [verb, ...tokens.slice(1, 8).map(({ word }) => word)].join(' ');
  const [, kind = 'program', traits] = kindsByWords.find(([pattern]) => pattern.test(words)) ?? [];
  if (['savepoint', 'release', 'rollback-to'].includes(kind))
    return { ...statementOfKind(kind, tokens.at(-1)?.text.toLowerCase()), ...traits };
  const tables = structure.tables.map((table) => tableFacts(table, structure, valueOf));
  return {
    ...statementOfKind(kind),
    ...traits,
    ...(traits?.form === 'read' && queryTraits(structure)),
    ...(usesOtherVariables(verb, tokens) && { staysInSession: false }),
    ...(kind === 'write' && writeFacts(structure)),
    tables,
    calls: calls.map(({ text }) => text.toLowerCase()),
    callsInSchema: calls.some(({ qualifier }) => qualifier !== undefined),
    isolation: kind === 'session' ? isolationOf(tokens, valueOf) : undefined,
    isUnsure:
      !isSure ||
      calls.some(({ word }) => word.startsWith('?')) ||
      tables.some(({ sets }) => sets?.includes('')),
    locksTables: ['lock', 'truncate'].includes(verb),
  };
}

function queryTraits({ lockingClause, storesResult, tables }: SqlStructure): Traits {
  if (storesResult || tables.some(isWritten)) return { form: undefined, staysInSession: false };
  return lockingClause === undefined ? {} : { form: 'lock', staysInSession: false };
}

/** A query of a user variable reads data, and a global variable belongs to every session. */
function usesOtherVariables(verb: string, tokens: SqlTokens): boolean {
  if (verb !== 'set' && verb !== 'select') return false;
  const pattern = verb === 'set' ? /^(?:@@)?(?:global|persist|persist_only)$/i : /^@(?!@)/;
  return flattened(tokens).some(({ word, qualifier = word }) => pattern.test(qualifier));
}

function isolationOf(tokens: SqlTokens, valueOf: ValueOf): string | undefined {
  const levels = splitAt(tokens, ',').flatMap((item) => {
    const at = item.findIndex(({ text }) => /^(?:@@)?(?:tx_|transaction_)?isolation$/i.test(text));
    if (at === -1) return [];
    const rest = item.slice(at + 2);
    const level =
      wordAt(item, at + 1) === 'level' ? rest.map(({ word }) => word).join(' ') : valueOf(rest);
    return typeof level === 'string' ? level.toLowerCase().replace('-', ' ') : 'unknown';
  });
  return levels.length > 1 ? 'unknown' : levels[0];
}

function writeFacts({ verb, tables }: SqlStructure): Pick<StatementFacts, 'verbs' | 'count'> {
  if (verb === 'update' || verb === 'delete') return { verbs: [verb] };
  if (verb === 'truncate') return { verbs: ['delete'], count: 'too-few' };
  const [target] = tables;
  const hasValues =
    target?.clauses.has('set') === true ||
    target?.clauses.get('rows')?.some(({ word }) => /^values?$/.test(word));
  // An upsert that writes the values which the row already has is counted as 0.
  const replaces = target !== undefined && hasValues === true && upsertOf(target).size > 0;
  return { verbs: ['insert'], count: replaces ? 'too-few' : undefined };
}

/** What ON DUPLICATE KEY UPDATE assigns. `id = id` only skips the row. */
function upsertOf({ clauses }: TableReference): ReadonlyMap<string, SqlTokens> {
  const list = clauses.get('on')?.slice(3);
  const rowAlias = splitAt(clauses.get('rows') ?? [], 'as')[1]?.[0]?.text ?? '';
  return new Map(
    [...(list ? assignmentsIn(list) : [])].filter(
      ([column, [first, next]]) =>
        first?.text !== column || first.qualifier === rowAlias || next !== undefined,
    ),
  );
}

function tableFacts(
  table: TableReference,
  structure: SqlStructure,
  valueOf: ValueOf,
): TableMention {
  const { name, use, clauses } = table;
  const named = { object: name.text.toLowerCase(), schema: name.qualifier?.toLowerCase(), use };
  if (use === 'insert')
    return {
      ...named,
      ...insertFacts(table, structure),
      equal: inserted(clauses.get('rows'), valueOf),
    };
  const isMain = structure.tables.find((one) => one.clauses === clauses) === table;
  const equal = requiredPredicates(clauses.get('where') ?? []).flatMap((predicate) => {
    const qualifier = predicate[0]?.qualifier;
    return (qualifier === undefined ? isMain : qualifier === table.alias)
      ? equalityOf(predicate, valueOf)
      : [];
  });
  if (use === 'delete') return { ...named, equal };
  if (use === 'update') {
    const assignments = assignmentsIn(clauses.get('set'));
    const sets = [...assignments.keys()].map((column) => column.toLowerCase());
    return { ...named, equal, sets, relative: isRelative(assignments) };
  }
  const { lockingClause } = structure;
  if (lockingClause === undefined) return { ...named, equal };
  return { ...named, equal, locks: lockingClause.endsWith('update') ? 'exclusive' : 'shared' };
}

function insertFacts(table: TableReference, { verb }: SqlStructure): Partial<TableMention> {
  const upsert = upsertOf(table);
  if (verb === 'replace' || upsert.size > 0)
    return { onConflict: 'update', relative: isRelative(upsert) };
  if (table.clauses.has('on')) return { onConflict: 'skip' };
  const ignores = table.clauses.get('insert')?.some(({ word }) => word === 'ignore') === true;
  return { onlyAdds: true, onConflict: ignores ? 'skip' : undefined };
}

/** `n = VALUES(n)` and `n = new.n` take nothing from the old row. */
function isRelative(assignments: ReadonlyMap<string, SqlTokens>): boolean {
  return [...assignments].some(([column, value]) =>
    flattened(value).some(
      ({ text }, at, all) => text === column && all.length > 1 && wordAt(all, at - 2) !== 'values',
    ),
  );
}

function equalityOf([column, operator, ...rest]: SqlTokens, valueOf: ValueOf): readonly Equality[] {
  if (!isWord(column) || !/^(?:=|in)$/.test(operator?.word ?? '')) return [];
  const list = rest.length === 1 ? rest[0]?.items : undefined;
  return [[column.text.toLowerCase(), (list ? splitAt(list, ',') : [rest]).map(valueOf)]];
}

function inserted(
  [columns, keyword, ...rest]: SqlTokens = [],
  valueOf: ValueOf,
): readonly Equality[] {
  if (!/^values?$/.test(keyword?.word ?? '') || rest.length > 2 * maxListedValues) return [];
  const rows = splitAt(rest, ',').map(([row]) => splitAt(row?.items ?? [], ','));
  return splitAt(columns?.items ?? [], ',').map(([column], at) => [
    column?.text.toLowerCase() ?? '',
    rows.map((row) => valueOf(row[at])),
  ]);
}
