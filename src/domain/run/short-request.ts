/** Shortens the text of a request for a sentence or a table. Trial IDs use the whole text. */
import {
  assignmentsOf,
  clauseAfter,
  sqlTokens,
  tableReferences,
  type SqlToken,
  type TableReference,
} from './sql-outline.ts';

/** A shorter statement is shown as the program wrote it. */
const maxWholeChars = 72;
const maxChars = 160;
const maxConditionChars = 64;
const maxColumns = 3;
const statementStart = /^\(*(?:select|insert|replace|update|delete|with)\b/i;
const lockingClause = /\b(?:for (?:no key |key )?(?:update|share)|lock in share mode)\b/i;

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

function outline(statement: string): string {
  const tokens = statementStart.test(statement) ? sqlTokens(statement) : [];
  const tables = tableReferences(tokens);
  const isWritten = ({ keyword, end }: TableReference): boolean =>
    ['into', 'update'].includes(keyword) ||
    tokens.slice(Math.max(0, end - 5), end).some(({ word }) => word === 'delete');
  const table = tables.find(isWritten) ?? tables[0];
  if (table === undefined) return statement;
  if (table.keyword === 'into') return insertOutline(statement, table);
  const others = tables.filter((one) => one.name !== table.name && one.end > table.end);
  const head = isWritten(table)
    ? writeHead(tokens, table)
    : ['SELECT', ...aggregateIn(tokens), table.name, ...(others.length > 0 ? ['JOIN …'] : [])];
  const lock = isWritten(table) ? undefined : lockingClause.exec(statement)?.[0].toUpperCase();
  return [...head, ...conditionOf(tokens, table), lock ?? []].flat().join(' ');
}

function insertOutline(statement: string, { name }: TableReference): string {
  const skips = /\bon (?:conflict|duplicate key)\b/i.exec(statement)?.[0].toUpperCase();
  return [/^replace/i.test(statement) ? 'REPLACE' : 'INSERT', 'INTO', name, skips ?? []]
    .flat()
    .join(' ');
}

function writeHead(tokens: readonly SqlToken[], table: TableReference): readonly string[] {
  if (table.keyword !== 'update') return ['DELETE FROM', table.name];
  const columns = [...assignmentsOf(tokens, table).keys()];
  const shown = columns.length > maxColumns ? [...columns.slice(0, maxColumns - 1), '…'] : columns;
  return ['UPDATE', table.name, 'SET', shown.join(', ')];
}

/** In the first column, also inside a call such as `coalesce(sum(n), 0)`. */
function aggregateIn(tokens: readonly SqlToken[]): readonly string[] {
  const calls = [1, 3].flatMap((at) => (tokens[at + 1]?.word === '(' ? (tokens[at] ?? []) : []));
  const call = calls.find(({ word }) => /^(?:count|sum|max|min|exists)$/.test(word));
  return call === undefined ? [] : [`${call.word.toUpperCase()}(…) FROM`];
}

/** Without quotes, the table's own alias, casts, and parentheses that change nothing. */
function conditionOf(tokens: readonly SqlToken[], table: TableReference): readonly string[] {
  const where = tokens.findIndex(
    ({ word, depth }, at) => at >= table.end && depth === table.depth && word === 'where',
  );
  if (where === -1) return [];
  const clause = clauseAfter(tokens, where);
  const isOwnAlias = (at: number): boolean =>
    clause[at]?.text === table.alias && clause[at + 1]?.word === '.';
  const isCast = (at: number): boolean => clause[at]?.word === '::';
  const hasOr = clause.some(({ word }) => word === 'or');
  const isGrouping: boolean[] = [];
  const words = clause.flatMap(({ text, word }, at) => {
    if (word === '(')
      isGrouping.push(!hasOr && /^(?:\(|and|where)$/.test(clause[at - 1]?.word ?? 'where'));
    const isNoise = word === '(' ? isGrouping.at(-1) : word === ')' && isGrouping.pop();
    return isNoise === true || [at, at - 1].some((one) => isOwnAlias(one) || isCast(one))
      ? []
      : text;
  });
  const text = words
    .join(' ')
    .replace(/ ?\. ?/g, '.')
    .replace(/\( /g, '(')
    .replace(/ ([),])/g, '$1');
  return ['WHERE', cut(text, maxConditionChars)];
}
