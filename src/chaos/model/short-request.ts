/** Shortens the text of a request for a sentence or a table. Trial IDs use the whole text. */
import {
  assignmentsIn,
  readStructure,
  type SqlStructure,
  type TableReference,
} from '../../base/domain/sql/reader.ts';
import { flattened, tokenize, wordAt, type SqlTokens } from '../../base/domain/sql/tokens.ts';

/** A shorter statement is shown as the program wrote it. */
const maxWholeChars = 72;
const maxChars = 160;
const maxConditionChars = 64;
const maxColumns = 3;
const statementStart = /^\(*(?:select|insert|replace|update|delete|with)\b/i;

/** A report shortens the same requests for every trial. */
const known = new Map<string, string>();
const maxKnown = 2000;

/** A long statement becomes its verb, its table and its condition: `SELECT stock WHERE id = ?`. */
export function shortRequest(text: string): string {
  if (text.length <= maxWholeChars) return text;
  if (known.size >= maxKnown) known.clear();
  const short = known.get(text) ?? cut(text.split('; ').map(outline).join('; '), maxChars);
  known.set(text, short);
  return short;
}

function cut(text: string, chars: number): string {
  return text.length <= chars ? text : `${text.slice(0, chars - 2).replace(/ \S{0,15}$/, '')} …`;
}

/** The table that a statement writes, or else the first that it reads. */
export function mainTable(text: string): string | undefined {
  return mainOf(structureOf(text))?.name.text;
}

function structureOf(statement: string): SqlStructure {
  const [tokens = []] = statementStart.test(statement) ? tokenize(statement).statements : [];
  return readStructure(tokens);
}

function mainOf({ tables }: SqlStructure): TableReference | undefined {
  return tables.find(({ use }) => use !== 'read' && use !== 'join') ?? tables[0];
}

function outline(statement: string): string {
  const structure = structureOf(statement);
  const table = mainOf(structure);
  if (table === undefined) return statement;
  // A statement with WITH can write several tables.
  const writes = structure.tables.flatMap((one) => writeOutline(one) ?? []);
  if (writes.length > 0) return [...new Set(writes)].join(' and ');
  const name = table.name.text;
  const joins = structure.tables.some((one) => one.name.text !== name) ? 'JOIN …' : [];
  const lock = structure.lockingClause?.toUpperCase() ?? [];
  return ['SELECT', aggregateIn(statement), name, joins, conditionOf(table), lock].flat().join(' ');
}

function writeOutline(table: TableReference): string | undefined {
  const name = table.name.text;
  if (table.use === 'insert') return insertOutline(table);
  if (table.use === 'delete') return ['DELETE FROM', name, ...conditionOf(table)].join(' ');
  if (table.use !== 'update') return undefined;
  return ['UPDATE', name, 'SET', columnsOf(table), ...conditionOf(table)].join(' ');
}

function insertOutline({ name, clauses }: TableReference): string {
  const head = `${clauses.has('replace') ? 'REPLACE' : 'INSERT'} INTO ${name.text}`;
  const conflict = clauses.get('on');
  if (conflict === undefined) return head;
  return `${head} ON ${wordAt(conflict, 0) === 'conflict' ? 'CONFLICT' : 'DUPLICATE KEY'}`;
}

function columnsOf({ clauses }: TableReference): string {
  const columns = [...assignmentsIn(clauses.get('set')).keys()].map((column) => column || '…');
  return (columns.length > maxColumns ? [...columns.slice(0, maxColumns - 1), '…'] : columns).join(
    ', ',
  );
}

/** In the first column, also inside a call such as `coalesce(sum(n), 0)`. */
function aggregateIn(statement: string): readonly string[] {
  const tokens = flattened(tokenize(statement.slice(0, maxWholeChars)).statements.flat());
  const calls = [1, 3].flatMap((at) => (wordAt(tokens, at + 1) === '(' ? wordAt(tokens, at) : []));
  const call = calls.find((word) => /^(?:count|sum|max|min|exists)$/.test(word));
  return call === undefined ? [] : [`${call.toUpperCase()}(…) FROM`];
}

/** Without quotes, the table's own alias, casts, and parentheses that change nothing. */
function conditionOf({ clauses, alias }: TableReference): readonly string[] {
  const condition = clauses.get('where');
  if (condition === undefined) return [];
  const hasOr = flattened(condition).some(({ word }) => word === 'or');
  const textOf = (tokens: SqlTokens): string =>
    tokens
      .flatMap(({ text, word, qualifier = alias, items }, at) => {
        const before = at === 0 ? 'and' : wordAt(tokens, at - 1);
        if (word === '::' || before === '::') return [];
        if (items === undefined) return qualifier === alias ? text : `${qualifier}.${text}`;
        return !hasOr && /^(?:and|where)$/.test(before) ? textOf(items) : `(${textOf(items)})`;
      })
      .join(' ');
  return ['WHERE', cut(textOf(condition).replaceAll(' ,', ','), maxConditionChars)];
}
