/** The expressions in the statements and invariants of a job. The model evaluates them, and `sql.ts` prints them. */

export type Operator = '+' | '*' | '=' | '<' | '<=' | 'AND';

export type Expression =
  | number
  /** Of the current row, or of the row with that ID in the same table. */
  | { readonly column: string; readonly ofRow?: number }
  /** A value that the job has received. */
  | { readonly variable: string }
  /** A time by the clock of the database. */
  | { readonly msFromNow: number }
  | readonly [Expression, Operator, Expression];

export const column = (name: string): Expression => ({ column: name });
export const variable = (name: string): Expression => ({ variable: name });
export const plus = (name: string, amount: Expression): Expression => [column(name), '+', amount];
