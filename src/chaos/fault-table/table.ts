/** The table of all faults. Plans, help, reports and the checklist derive their lists from it. */
import { clientFaultRows } from './client-faults.ts';
import { customFaultRow, serverFaultRows } from './server-faults.ts';
import type { FaultTraits, StatementTraits, TestTraits } from './traits.ts';

const rows = { ...clientFaultRows, ...serverFaultRows };
const table: ReadonlyMap<string, FaultTraits> = new Map(Object.entries(rows));

type FaultName = keyof typeof rows;

/** The names of the built-in faults whose rows have these traits. */
export type FaultWith<Traits> = {
  [Name in FaultName]: (typeof rows)[Name] extends Traits ? Name : never;
}[FaultName];

/** Any name that is not built in belongs to a fault of a context. */
export function isCustomFault(name: string): boolean {
  return !table.has(name);
}

export function traitsOf(name: string): FaultTraits {
  return table.get(name) ?? customFaultRow(name);
}

export function testTraitsOf(name: string): TestTraits {
  return traitsOf(name).test ?? customFaultRow(name).test;
}

export function statementTraitsOf(name: string): StatementTraits {
  return traitsOf(name).statements ?? customFaultRow(name).statements;
}

export function isServerFault(name: string): boolean {
  return traitsOf(name).servers !== undefined;
}

export function replacesPrimary(name: string): boolean {
  return traitsOf(name).servers?.replacesPrimary === true;
}

export function sharesOutage(name: string): boolean {
  return testTraitsOf(name).sharesOutage === true;
}

export function runsInLab(name: string): boolean {
  return traitsOf(name).servers?.runsInLab !== false;
}

/** Built-in faults, in the order of the table. */
export function faultsWhere(matches: (traits: FaultTraits) => boolean): readonly string[] {
  return [...table].filter(([, traits]) => matches(traits)).map(([name]) => name);
}

/** The built-in faults of `test`, in the order in which they run. */
export const appFaultNames = faultsWhere(({ test }) => test !== undefined);
export const defaultAppFaults = faultsWhere(({ test }) => test?.isDefault === true);

/** The built-in faults for the user's statements, in the order in which they run. */
export const statementFaults = faultsWhere(({ statements }) => statements !== undefined).toSorted(
  (a, b) => statementTraitsOf(a).position - statementTraitsOf(b).position,
);
export const defaultStatementFaults = statementFaults.filter(
  (name) => statementTraitsOf(name).isDefault,
);
