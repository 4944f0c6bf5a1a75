/** What a thread is asked, and what it answers: plain data. */
import type { IndexOptions } from '../model/build-grants.ts';
import type { Groundwork } from '../model/build-index.ts';
import type { Found } from '../invariants/judge.ts';
import type { PackedTable, TablePart, TableRoom } from '../model/table-parts.ts';
import type { HistoryHeader } from '../../domain/run/event.ts';
import type { InvariantSpec } from '../../domain/run/scenario.ts';
import type { OwnPlace } from './reading-memory.ts';

/** Whole lines of a file, from byte `from` to before byte `to`, all of them after the header. */
export interface Lines {
  readonly file: string;
  readonly from: number;
  readonly to: number;
}

export interface ReadOrder extends Lines {
  readonly kind: 'read';
  /** Where the events go, and which part of it is for these lines. */
  readonly room: TableRoom;
  readonly part: number;
  /** The room is in it, and a place for all else. */
  readonly memory: WebAssembly.Memory;
  readonly place: OwnPlace;
}

/** Judge the locks from place `fromLock` to before `toLock`. Its memory is shared. */
export interface JudgeOrder {
  readonly kind: 'judge';
  readonly header: HistoryHeader;
  readonly table: PackedTable;
  readonly ground: Groundwork;
  readonly invariants: readonly InvariantSpec[];
  readonly options: IndexOptions;
  readonly fromLock: number;
  readonly toLock: number;
}

export type Order = ReadOrder | JudgeOrder;

export interface Answers {
  /** Undefined: a line is wrong, or could not be read. Which and why a reader of the whole file tells. */
  readonly read: { readonly part: TablePart; readonly numbered: boolean } | undefined;
  readonly judge: Found;
}
