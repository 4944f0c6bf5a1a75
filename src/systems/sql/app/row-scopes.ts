/** Which rows a statement addresses, given the values of its parameters. */
import type { RowScope } from '../../../chaos/proxy/facts.ts';
import {
  maxListedValues,
  type Operand,
  type StatementFacts,
} from '../statements/statement-facts.ts';

/** Undefined for NULL, and for a type that is not decoded. */
export type BoundValue = string | undefined;

/** Booleans, decimals, times and collections have several spellings, so they identify no row. */
const ambiguous = /^(?:true|false|[tf]|[\d-]+\.\d+|\d{4}-\d\d-\d\d(?:[ T].*)?|[[{].*)$/is;
/** It has one spelling, and no server rounds it. */
const integerKey = /^[1-9]\d{0,14}$/;
/** A UUID, or a word with a letter that no number has. MySQL would convert either to an integer. */
const postgresKey =
  /^(?:[\da-f]{32}|[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}|(?=.*[g-np-wyz])[\w-]+)$/;

function bound(value: Operand, parameters: readonly BoundValue[]): BoundValue {
  return typeof value === 'number' ? parameters[value] : value;
}

export function rowScopesOf(
  statements: readonly StatementFacts[],
  parameters: readonly BoundValue[],
): readonly RowScope[] {
  const isExact = (value: BoundValue): value is string =>
    value !== undefined && !ambiguous.test(value);
  return statements
    .flatMap(({ tables }) => tables)
    .map(({ object, use, equal, sets, relative, locks, onConflict }) => {
      const exact = equal.flatMap(([column, listed]) => {
        const values = listed.map((value) => bound(value, parameters));
        return values.length <= maxListedValues && values.every(isExact)
          ? [[column, values] as const]
          : [];
      });
      return { object, use, equal: Object.fromEntries(exact), sets, relative, locks, onConflict };
    });
}

/** @returns for one UPDATE that uses one table, the value that `column` has in every row that it can change */
export function updatedKeyOf(
  statements: readonly StatementFacts[],
  dialect: 'postgres' | 'mysql',
  parameters: readonly BoundValue[],
  column: string,
): string | undefined {
  const [table, other] = statements.flatMap(({ tables, isUnsure }) =>
    isUnsure === true ? [] : tables,
  );
  if (statements.length !== 1 || other !== undefined || table?.use !== 'update') return undefined;
  const [value] = table.equal.flatMap(([name, values]) =>
    name === column && values.length === 1 ? values : [],
  );
  const key = bound(value, parameters)?.toLowerCase() ?? '';
  return integerKey.test(key) || (dialect === 'postgres' && postgresKey.test(key))
    ? key.replaceAll('-', '')
    : undefined;
}
