/** Prints the statements of a job. A variable becomes `$NAME`, which Perl replaces. */
import type { Expression } from './expression.ts';
import { timeColumn, type Invariant, type Select, type Tables, type Update } from './job.ts';

export function statementText(statement: Select | Update): string {
  const { table, id } = statement;
  const text = (expression: Expression): string => expressionText(expression, table);
  if (statement.kind === 'select')
    return `SELECT ${text(statement.value)} FROM ${table} WHERE id = ${statement.id}`;
  const { set, where, returning } = statement;
  const changes = Object.entries(set).map(([name, value]) => `${name} = ${text(value)}`);
  const conditions = [
    ...(id === undefined ? [] : [`id = ${id}`]),
    ...(where === undefined ? [] : [text(where)]),
  ];
  return [
    `UPDATE ${table} SET ${changes.join(', ')}`,
    ...(conditions.length === 0 ? [] : [`WHERE ${conditions.join(' AND ')}`]),
    ...(returning === undefined ? [] : [`RETURNING ${text(returning)}`]),
  ].join(' ');
}

export function violatingRowsQuery({ table, everyRow }: Invariant): string {
  return `SELECT id FROM ${table} WHERE NOT (${expressionText(everyRow, table)})`;
}

export function schemaText(tables: Tables): string {
  const statements = Object.entries(tables).flatMap(([table, rows]) => {
    const names = Object.keys(rows[0] ?? {});
    const columns = names.map((name) => `${name} ${name === timeColumn ? 'timestamptz' : 'int'}`);
    const tuples = rows.map((row, index) => {
      const values = names.map((name) => (name === timeColumn ? "'epoch'" : row[name]));
      return `(${[index + 1, ...values].join(', ')})`;
    });
    return [
      `CREATE TABLE ${table} (id int PRIMARY KEY, ${columns.join(', ')});`,
      `INSERT INTO ${table} VALUES ${tuples.join(', ')};`,
    ];
  });
  return ['CREATE SEQUENCE token;', ...statements, ''].join('\n');
}

/** No generated expression needs parentheses. */
function expressionText(expression: Expression, table: string): string {
  if (typeof expression === 'number') return String(expression);
  if ('variable' in expression) return `$${expression.variable}`;
  if ('msFromNow' in expression) {
    const { msFromNow } = expression;
    return msFromNow === 0 ? 'now()' : `now() + interval '${msFromNow} ms'`;
  }
  if ('column' in expression) {
    const { column, ofRow } = expression;
    return ofRow === undefined ? column : `(SELECT ${column} FROM ${table} WHERE id = ${ofRow})`;
  }
  const [left, operator, right] = expression;
  return `${expressionText(left, table)} ${operator} ${expressionText(right, table)}`;
}
