/** The model of the database, the lock server and their clock. Each request takes effect at one instant. */
import type { Expression, Operator } from './expression.ts';
import type { Request, Row, Tables, Update } from './job.ts';

export type Variables = ReadonlyMap<string, number>;

const operations: Readonly<Record<Operator, (left: number, right: number) => number | boolean>> = {
  '+': (left, right) => left + right,
  '*': (left, right) => left * right,
  '=': (left, right) => left === right,
  '<': (left, right) => left < right,
  '<=': (left, right) => left <= right,
  AND: (left, right) => left !== 0 && right !== 0,
};

interface Scope {
  readonly table: string;
  readonly row: Row | undefined;
  readonly variables: Variables;
}

export class ModelServers {
  tables: Tables;
  #nowMs = 1;
  #sequence = 0;
  #counter = 0;
  #claimEndsMs = 0;

  constructor(tables: Tables) {
    this.tables = tables;
  }

  passTime(ms: number): void {
    this.#nowMs += ms;
  }

  /** The replica that takes over has none of the keys. */
  losePrimary(): void {
    this.#counter = 0;
    this.#claimEndsMs = 0;
  }

  execute(request: Request, variables: Variables): number | undefined {
    switch (request.kind) {
      case 'nextval':
        return (this.#sequence += 1);
      case 'incr':
        return (this.#counter += 1);
      case 'claim-key':
        if (this.#nowMs < this.#claimEndsMs) return undefined;
        this.#claimEndsMs = this.#nowMs + (request.ttlMs ?? Infinity);
        return 1;
      case 'select': {
        const { table, id, value } = request;
        return this.#evaluate(value, { table, row: this.#rowsOf(table)[id - 1], variables });
      }
      case 'update':
        return this.#update(request, variables);
    }
  }

  holdsForEveryRow(table: string, condition: Expression): boolean {
    return this.#rowsOf(table).every(
      (row) => this.#evaluate(condition, { table, row, variables: new Map() }) !== 0,
    );
  }

  #update(update: Update, variables: Variables): number | undefined {
    const { table, id, set, where = 1, returning } = update;
    const changed: Row[] = [];
    const rows = this.#rowsOf(table).map((row, index) => {
      const scope = { table, row, variables };
      const isSelected = id === undefined || id === index + 1;
      if (!isSelected || this.#evaluate(where, scope) === 0) return row;
      const next = { ...row };
      for (const [name, value] of Object.entries(set)) next[name] = this.#evaluate(value, scope);
      changed.push(next);
      return next;
    });
    this.tables = { ...this.tables, [table]: rows };
    if (changed.length === 0) return undefined;
    if (returning === undefined) return changed.length;
    return this.#evaluate(returning, { table, row: changed[0], variables });
  }

  #evaluate(expression: Expression, scope: Scope): number {
    if (typeof expression === 'number') return expression;
    if ('msFromNow' in expression) return this.#nowMs + expression.msFromNow;
    if ('variable' in expression)
      return defined(scope.variables.get(expression.variable), expression.variable);
    if ('column' in expression) {
      const { column, ofRow } = expression;
      const row = ofRow === undefined ? scope.row : this.#rowsOf(scope.table)[ofRow - 1];
      return defined(row?.[column], column);
    }
    const [left, operator, right] = expression;
    return Number(operations[operator](this.#evaluate(left, scope), this.#evaluate(right, scope)));
  }

  #rowsOf(table: string): readonly Row[] {
    return defined(this.tables[table], table);
  }
}

function defined<T>(value: T | undefined, name: string): T {
  if (value === undefined) throw new Error(`the job uses ${name}, which does not exist`);
  return value;
}
