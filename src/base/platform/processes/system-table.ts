import { CommandTable } from './command-table.ts';
import { hasProc, procTable } from './proc-table.ts';
import type { ProcessTable } from './table.ts';

let table: ProcessTable | undefined;

export function processTable(): ProcessTable {
  table ??= hasProc() ? procTable : new CommandTable(process.env);
  return table;
}
