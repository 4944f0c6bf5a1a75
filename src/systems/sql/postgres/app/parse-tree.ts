/** Finds the tables of a statement in PostgreSQL's parse tree, with the rows that it addresses. */
import type {
  A_Const,
  InsertStmt,
  Node,
  RangeVar,
  SelectStmt,
  TypeCast,
  UpdateStmt,
} from 'libpg-query';
import {
  maxListedValues,
  type Equality,
  type Operand,
  type TableMention,
} from '../../statements/statement-facts.ts';

/** The fields that are read from any node of the parse tree. */
export interface NodeFields extends RangeVar, SelectStmt, InsertStmt, UpdateStmt {
  readonly kind?: string;
  readonly name?: string;
  readonly savepoint_name?: string;
  readonly portalname?: string;
  readonly defname?: string;
  readonly ctename?: string;
  readonly strength?: string;
  readonly sval?: unknown;
  readonly funcname?: readonly Node[];
  readonly fields?: readonly Node[];
  readonly usingClause?: readonly Node[];
  readonly is_from?: boolean;
}

/** Each node has the key under which it stands. */
export type Nodes = readonly (readonly [string, NodeFields])[];

type Usage = Omit<TableMention, 'object' | 'schema'>;

/** Every object in the tree. FOR UPDATE OF names aliases, which would look like tables. */
export function nodesIn(type: string, root: object): Nodes {
  const nodes: (readonly [string, NodeFields])[] = [[type, root]];
  for (const [, node] of nodes) {
    for (const [key, value] of Object.entries(node))
      if (typeof value === 'object' && value !== null && key !== 'lockedRels')
        nodes.push([key, value as NodeFields]);
  }
  return nodes;
}

export function namesOf(parts: readonly Node[] = []): readonly string[] {
  return parts.map((part) => ('String' in part ? (part.String.sval ?? '') : '*'));
}

/** In the order of the text. A table is listed wherever the tree has it, even if its use is not understood. */
export function tablesIn(nodes: Nodes): readonly TableMention[] {
  const use = nodes[0]?.[0] === 'TruncateStmt' ? 'delete' : 'read';
  const usages = new Map<RangeVar, Usage>([
    ...nodes.flatMap(([type, node]) =>
      type === 'RangeVar' ? [[node, { use, equal: [] }] as const] : [],
    ),
    ...nodes.flatMap(([type, node]) =>
      (node.relation ?? node.fromClause) ? usagesIn(type, node) : [],
    ),
  ]);
  const locks = locksOf(nodes);
  // A common table expression may have the name of the table that it reads.
  const derived = nodes.flatMap(([type, node]) =>
    node.ctename === undefined ||
    nodesIn(type, node).some(([, one]) => one.relname === node.ctename)
      ? []
      : node.ctename,
  );
  return [...usages]
    .sort(([a], [b]) => (a.location ?? 0) - (b.location ?? 0))
    .map(([{ relname = '', schemaname }, usage]) => ({
      object: relname.toLowerCase(),
      schema: schemaname,
      isDerived: schemaname === undefined && derived.includes(relname),
      ...usage,
      ...(['read', 'join'].includes(usage.use) && { locks }),
    }));
}

function locksOf(nodes: Nodes): TableMention['locks'] {
  const strengths = nodes.flatMap(([, { strength }]) => strength ?? []);
  if (nodes[0]?.[0] === 'LockStmt' || strengths.some((one) => one.endsWith('UPDATE')))
    return 'exclusive';
  return strengths.length > 0 ? 'shared' : undefined;
}

type Source = readonly [RangeVar, Usage];

function usagesIn(type: string, node: NodeFields): readonly Source[] {
  const { relation, fromClause = [], usingClause = [], whereClause } = node;
  const target = targetUsage(type, node);
  const sources = [
    ...(relation && target ? [[relation, target] as const] : []),
    ...[...fromClause, ...usingClause].flatMap((item) => sourcesIn(item, 'read')),
  ];
  const predicates = requiredEqualities(whereClause);
  return sources.map(([table, usage], at) => {
    const alias = table.alias?.aliasname ?? table.relname;
    const own = predicates.filter(([owner]) => (owner === undefined ? at === 0 : owner === alias));
    return [table, { ...usage, equal: [...usage.equal, ...own.map(([, predicate]) => predicate)] }];
  });
}

function sourcesIn(item: Node | undefined, use: Usage['use']): readonly Source[] {
  if (item === undefined) return [];
  if ('JoinExpr' in item)
    return [...sourcesIn(item.JoinExpr.larg, use), ...sourcesIn(item.JoinExpr.rarg, 'join')];
  return 'RangeVar' in item ? [[item.RangeVar, { use, equal: [] }]] : [];
}

function targetUsage(type: string, node: NodeFields): Usage | undefined {
  if (type === 'InsertStmt')
    return { use: 'insert', equal: inserted(node), ...conflictUsage(node) };
  if (type === 'DeleteStmt') return { use: 'delete', equal: [] };
  if (type === 'MergeStmt') return { use: 'update', equal: [] };
  if (type === 'CopyStmt') return { use: node.is_from === true ? 'insert' : 'read', equal: [] };
  if (type !== 'UpdateStmt') return undefined;
  const { targetList } = node;
  return {
    use: 'update',
    equal: [],
    sets: columnsOf(targetList),
    relative: isRelative(targetList),
  };
}

function conflictUsage({ onConflictClause: clause }: InsertStmt): Partial<Usage> {
  return clause?.action === 'ONCONFLICT_UPDATE'
    ? { onConflict: 'update', relative: isRelative(clause.targetList) }
    : { onlyAdds: true, onConflict: clause && 'skip' };
}

function columnsOf(targets: readonly Node[] = []): readonly string[] {
  return targets.map((one) =>
    'ResTarget' in one ? (one.ResTarget.name?.toLowerCase() ?? '') : '',
  );
}

function isRelative(targets: readonly Node[] = []): boolean {
  const columns = columnsOf(targets);
  return targets.some((target, at) =>
    nodesIn('', target)
      .map(([, { fields }]) => namesOf(fields))
      .some((path) => path.at(-1)?.toLowerCase() === columns[at] && path[0] !== 'excluded'),
  );
}

function inserted({ cols, selectStmt }: InsertStmt): readonly Equality[] {
  const rows =
    selectStmt && 'SelectStmt' in selectStmt ? selectStmt.SelectStmt.valuesLists : undefined;
  if (rows === undefined || rows.length > maxListedValues) return [];
  return columnsOf(cols).map((column, at) => [
    column,
    rows.map((row) => valueOf(itemsOf(row)[at])),
  ]);
}

function itemsOf(node: Node): readonly Node[] {
  return 'List' in node ? (node.List.items ?? []) : [node];
}

/** The comparisons of a column that must all hold, each with the alias before that column. */
function requiredEqualities(
  node: Node | undefined,
): readonly (readonly [string | undefined, Equality])[] {
  if (node === undefined) return [];
  if ('BoolExpr' in node) {
    const { boolop, args = [] } = node.BoolExpr;
    return boolop === 'AND_EXPR' ? args.flatMap(requiredEqualities) : [];
  }
  const { kind, name, lexpr, rexpr } = 'A_Expr' in node ? node.A_Expr : {};
  const compares = ['AEXPR_OP =', 'AEXPR_IN ='].includes([kind, ...namesOf(name)].join(' '));
  if (!compares || !lexpr || !rexpr || !('ColumnRef' in lexpr)) return [];
  const [column = '', owner] = namesOf(lexpr.ColumnRef.fields).toReversed();
  return [[owner, [column.toLowerCase(), itemsOf(rexpr).map(valueOf)]]];
}

function valueOf(node: Node | undefined): Operand {
  if (node === undefined) return undefined;
  if ('ParamRef' in node) return (node.ParamRef.number ?? 0) - 1;
  if ('TypeCast' in node) return keepsValue(node.TypeCast) ? valueOf(node.TypeCast.arg) : undefined;
  return 'A_Const' in node ? constantOf(node.A_Const) : undefined;
}

function keepsValue({ typeName: { names, typmods } = {} }: TypeCast): boolean {
  return (
    typmods === undefined && /^(?:int[248]|uuid|text|varchar)$/.test(namesOf(names).at(-1) ?? '')
  );
}

function constantOf({ ival, fval, sval }: A_Const): Operand {
  return ival === undefined ? (sval?.sval ?? fval?.fval) : String(ival.ival ?? 0);
}
