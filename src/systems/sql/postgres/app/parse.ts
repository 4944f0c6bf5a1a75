/** Reads the facts of PostgreSQL statements with the server's own parser. */
import { loadModule, parseSync, type SelectStmt } from 'libpg-query';
import type { SqlRequestFacts } from '../../../../chaos/proxy/facts.ts';
import {
  isHarmlessFunction,
  sessionStatement,
  statementOfKind,
  type MayWrite,
  type StatementFacts,
  type StatementKind,
} from '../../statements/statement-facts.ts';
import { namesOf, nodesIn, tablesIn, type NodeFields, type Nodes } from './parse-tree.ts';

await loadModule();
// The first call compiles the parser, which must not count against a timeout of the program.
parseSync('SELECT 1');

const transactionKinds: Readonly<Record<string, StatementKind>> = {
  TRANS_STMT_BEGIN: 'begin',
  TRANS_STMT_START: 'begin',
  TRANS_STMT_COMMIT: 'commit',
  TRANS_STMT_PREPARE: 'commit',
  TRANS_STMT_ROLLBACK: 'rollback',
  TRANS_STMT_SAVEPOINT: 'savepoint',
  TRANS_STMT_RELEASE: 'release',
  TRANS_STMT_ROLLBACK_TO: 'rollback-to',
};
const verbsByType: Readonly<Record<string, SqlRequestFacts['verbs']>> = {
  InsertStmt: ['insert'],
  UpdateStmt: ['update'],
  DeleteStmt: ['delete'],
  MergeStmt: ['insert', 'update', 'delete'],
};
const kindsByType: readonly (readonly [RegExp, StatementKind])[] = [
  [/^(?:Insert|Update|Delete|Merge|Truncate)Stmt$/, 'write'],
  [/^(?:VariableSet|Discard|Deallocate|ConstraintsSet|Unlisten)Stmt$/, 'session'],
  [/^(?:Select|Copy|VariableShow|Lock|Listen|Notify|Explain|Prepare)Stmt$/, 'query'],
  [/^(?:DeclareCursor|Fetch|ClosePortal|Vacuum)Stmt$/, 'query'],
  [/^(?:Create|Alter|Drop|Rename|Index|View|Define|CompositeType|Rule)/, 'schema'],
];
const sessionType = /^(?:VariableSet|VariableShow|Discard|Deallocate|Listen|Unlisten)Stmt$/;

/** A text that the parser refuses, or that was cut off, counts as one program. */
export function parseStatements(sql: string, mayWrite: MayWrite): readonly StatementFacts[] {
  let tree: { stmts?: { stmt?: object }[] };
  try {
    tree = sql.trim() === '' ? {} : parseSync(sql);
  } catch {
    return [statementOfKind('program')];
  }
  return (tree.stmts ?? [])
    .flatMap(({ stmt = {} }) => Object.entries(stmt) as [string, NodeFields][])
    .map(([type, node]) => factsOf(type, node, mayWrite));
}

function factsOf(type: string, root: NodeFields, mayWrite: MayWrite): StatementFacts {
  const nodes = nodesIn(type, root);
  if (type === 'TransactionStmt') return transactionFacts(root, nodes);
  // `CLOSE ALL` is part of the reset of a pooled connection.
  if (type === 'ClosePortalStmt' && root.portalname === undefined) return sessionStatement;
  const writers = nodes.filter(([name, node]) => name in verbsByType || node.is_from === true);
  const functions = nodes.flatMap(([, { funcname }]) => (funcname ? [namesOf(funcname)] : []));
  const calls = functions.flatMap((path) => path.slice(-1));
  // The reply does not count the rows that a WITH clause writes.
  const isNested = writers.some(([, node]) => node !== root && node !== sourceOf(root));
  const kind = kindOf(type, root);
  const form = writers.length === 0 ? formOf(type, kind, nodes) : undefined;
  return {
    kind,
    form,
    tables: tablesIn(nodes),
    verbs: writers.flatMap(([name]) => verbsByType[name] ?? ['insert']),
    calls,
    callsInSchema: functions.some((path) => path.length > 1 && path[0] !== 'pg_catalog'),
    callsWriter: calls.some(mayWrite),
    staysInSession:
      type === 'SelectStmt' ? form === 'read' && !root.valuesLists : sessionType.test(type),
    isolation: kind === 'session' ? isolationOf(nodes) : undefined,
    locksTables: /^(?:Lock|Truncate|Vacuum)Stmt$/.test(type),
    ...(/^(?:Fetch|ClosePortal)Stmt$/.test(type) && { followsCursor: true }),
    count: type === 'TruncateStmt' ? 'too-few' : isNested ? 'nothing' : undefined,
  };
}

/**
 * The write in a WITH clause from whose result an INSERT takes every row, as in
 * `WITH paid AS (UPDATE … RETURNING id) INSERT INTO receipt SELECT id FROM paid`. If the INSERT has no row, neither had that write.
 */
function sourceOf({ selectStmt, onConflictClause, withClause }: NodeFields): object | undefined {
  if (selectStmt === undefined || !('SelectStmt' in selectStmt) || onConflictClause)
    return undefined;
  const name = onlyTableOf(selectStmt.SelectStmt);
  const query = (withClause?.ctes ?? [])
    .flatMap((one) => ('CommonTableExpr' in one ? one.CommonTableExpr : []))
    .find(({ ctename }) => ctename === name)?.ctequery;
  return Object.values<object>(query ?? {})[0];
}

/** The table of a query that has a result whenever that table has a row. An unknown function may return an empty set. */
function onlyTableOf(select: SelectStmt): string | undefined {
  const [from, other] = select.fromClause ?? [];
  const filters = [select.whereClause, select.havingClause, select.limitCount, select.limitOffset];
  const keepsRows = nodesIn('targetList', select.targetList ?? []).every(
    ([, { funcname }]) => funcname === undefined || isHarmlessFunction(namesOf(funcname).join('.')),
  );
  if (!keepsRows || [other, select.withClause, ...filters].some(Boolean)) return undefined;
  return from && 'RangeVar' in from && !from.RangeVar.schemaname
    ? from.RangeVar.relname
    : undefined;
}

function transactionFacts(
  { kind = '', savepoint_name: savepoint }: NodeFields,
  nodes: Nodes,
): StatementFacts {
  return {
    ...statementOfKind(transactionKinds[kind] ?? 'program', savepoint),
    form: kind === 'TRANS_STMT_PREPARE' ? undefined : 'control',
    isolation: isolationOf(nodes),
  };
}

function formOf(type: string, kind: StatementKind, nodes: Nodes): StatementFacts['form'] {
  if (kind === 'session' || type === 'LockStmt') return 'control';
  if (!/^(?:Select|VariableShow|DeclareCursor)Stmt$/.test(type)) return undefined;
  if (nodes.some(([name]) => name === 'intoClause')) return undefined;
  return nodes.some(([name]) => name === 'LockingClause') ? 'lock' : 'read';
}

function isolationOf(nodes: Nodes): string | undefined {
  const setting = nodes.find(([, { name, defname = name }]) =>
    String(defname).endsWith('transaction_isolation'),
  );
  if (setting === undefined) return undefined;
  const level = nodesIn(...setting).find(([name]) => name === 'sval')?.[1].sval;
  return typeof level === 'string' ? level.toLowerCase() : 'unknown';
}

function kindOf(type: string, { intoClause, is_from: isImport }: NodeFields): StatementKind {
  if (intoClause !== undefined) return 'schema';
  if (isImport === true) return 'write';
  return kindsByType.find(([pattern]) => pattern.test(type))?.[1] ?? 'program';
}
