/**
 * Has WebAssembly read the lines that look like lines before: see wasm/plain-lines.ts. It works in the
 * memory in which the table is, and learns what lines look like from who reads the others.
 */
import { readFileSync } from 'node:fs';
import { fieldTypes, type FieldType } from '../model/event-fields.ts';
import type { EventTable } from '../model/event-table.ts';
import { lineEnd, type LineShapes, type Step } from '../format/line-shapes.ts';
import type { PlainReader } from '../format/part-parser.ts';
import { formWidth } from '../model/row-forms.ts';
import { builtModule } from '../../platform/built-module.ts';
import type { PlaceRoom } from './reading-memory.ts';

/** By its name in the module; 0 is the end of a line. */
const kinds: Readonly<Record<Exclude<FieldType, 'word'>, number>> = {
  ...{ name: 1, text: 2, operation: 3, instant: 4, decimal: 5 },
  ...{ count: 6, milliseconds: 6, positive: 7, boolean: 8 },
};

/** More are not told: lines that go on to differ are better read one by one. */
const maxSteps = 2000;
const stepInts = 8;
/** For steps, and what they know of the lines. */
const programBytes = 2 ** 20;

interface Module {
  /** Addresses in the memory; see wasm/plain-lines.ts. */
  readonly readPlain: (desk: number, from: number, to: number) => number;
}

export class PlainLineReader implements PlainReader {
  readonly #memory: WebAssembly.Memory;
  readonly #module: Module;
  readonly #table: EventTable;
  readonly #desk: Int32Array;
  readonly #draft: Int32Array;
  readonly #program: Program;
  #known = 0;

  /** @param table its rows are in the memory, and its texts in the place */
  constructor(memory: WebAssembly.Memory, place: PlaceRoom, table: EventTable) {
    this.#memory = memory;
    this.#module = instantiate(memory);
    this.#table = table;
    this.#desk = place.ints(18);
    this.#draft = place.ints(2 * formWidth);
    this.#program = new Program(place.bytes(programBytes));
  }

  read(shapes: LineShapes, bytes: Buffer, from: number, to: number): number {
    const { arrays } = this.#table.texts;
    const needed = [bytes, arrays.bytes, arrays.starts, arrays.hashes, arrays.slots, arrays.tags];
    if (needed.some(({ buffer }) => buffer !== this.#memory.buffer)) return from;
    if (shapes.count !== this.#known && shapes.count <= maxSteps) {
      this.#known = shapes.count;
      this.#desk[0] = this.#program.write(shapes.first, this.#table);
    }
    this.#layOut();
    const begin = bytes.byteOffset;
    const next = this.#module.readPlain(this.#desk.byteOffset, begin + from, begin + to);
    this.#takeBack();
    return (next >>> 0) - begin;
  }

  /** In the order of the fields of `Desk`; the first step stays. */
  #layOut(): void {
    const { cells, end, starts, length, texts } = this.#table;
    const { arrays } = texts;
    this.#desk.set(
      [
        ...[this.#draft.byteOffset, cells.byteOffset, end, cells.length],
        ...[starts.byteOffset, length, starts.length],
        ...[arrays.bytes.byteOffset, arrays.usedBytes, arrays.bytes.length],
        ...[arrays.size, arrays.starts.length, arrays.starts.byteOffset, arrays.hashes.byteOffset],
        ...[arrays.slots.byteOffset, arrays.tags.byteOffset, arrays.slots.length],
      ],
      1,
    );
  }

  #takeBack(): void {
    const desk = this.#desk;
    this.#table.end = desk[3] ?? 0;
    this.#table.length = desk[6] ?? 0;
    this.#table.texts.added(desk[11] ?? 0, desk[9] ?? 0);
  }
}

function instantiate(memory: WebAssembly.Memory): Module {
  const code = readFileSync(builtModule('history/threads/plain-lines.wasm'));
  const { exports } = new WebAssembly.Instance(new WebAssembly.Module(code), { env: { memory } });
  return exports as Module;
}

/** Steps as the module reads them: eight numbers each, in the order of the fields of `Step`. */
class Program {
  readonly #bytes: Uint8Array;
  readonly #ints: Int32Array;
  #end = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
    this.#ints = new Int32Array(bytes.buffer, bytes.byteOffset, bytes.length / 4);
  }

  /** Returns the address of the first; 0: there are none, or no room for them. */
  write(steps: readonly Step[], table: EventTable): number {
    this.#end = 0;
    try {
      return this.#siblings(steps, table);
    } catch (error) {
      if (error instanceof RangeError) return 0;
      throw error;
    }
  }

  #siblings(steps: readonly Step[], table: EventTable): number {
    let other = 0;
    // From the last to the first: each knows the one after it.
    for (const step of steps.toReversed()) {
      const next = this.#siblings(step.next, table);
      other = this.#step(step, table, other, next);
    }
    return other;
  }

  #step(step: Step, table: EventTable, other: number, next: number): number {
    const isEnd = step.field === lineEnd;
    const sources = isEnd ? (table.forms.sources[step.form] ?? noSources) : noSources;
    const { buffer, byteOffset } = step.bytes;
    const bytes = this.#copy(new Uint8Array(buffer, byteOffset, step.length));
    const places = this.#copy(
      new Uint8Array(sources.buffer, sources.byteOffset, sources.byteLength),
    );
    const type = fieldTypes[step.field];
    const kind = isEnd || type === undefined || type === 'word' ? 0 : kinds[type];
    const target = isEnd ? step.form : 2 * step.field;
    const at = this.#take(4 * stepInts);
    this.#ints.set([other, next, bytes, step.length, kind, target, places, sources.length], at / 4);
    return this.#bytes.byteOffset + at;
  }

  #copy(bytes: Uint8Array): number {
    const at = this.#take(bytes.length);
    this.#bytes.set(bytes, at);
    return this.#bytes.byteOffset + at;
  }

  #take(length: number): number {
    const at = this.#end;
    this.#end += Math.ceil(length / 4) * 4;
    if (this.#end > this.#bytes.length) throw new RangeError('too many steps');
    return at;
  }
}

const noSources = new Int32Array(0);
