/** The streaming output formats of `ls`: names, JSON, JSON lines and tables. */
import type { LockSnapshot } from '../../../locks/model/lock.ts';
import { toJsonLine, schemaVersion } from '../../../base/platform/terminal/json.ts';
import { lockLine, summaryJson } from '../../reports/json.ts';
import type { CaptureOrigin } from '../../reports/capture.ts';
import {
  listColumns,
  serverWarnings,
  type ListedLock,
  type TargetWord,
  type ListSummary,
} from '../../reports/list.ts';
import { rankedColumns } from '../../reports/ranked-table.ts';
import type { Column } from '../../../base/platform/terminal/table.ts';
import type { Io } from '../../../cli/io.ts';
import { paintFor, type LineWriter, type ProgressLine, asLines } from '../../../cli/output.ts';
import { writeNotes } from '../common/fitted-output.ts';
import { fitTable, hasValue, type FittedTable } from '../../reports/fitted-table.ts';
import { displayWidth } from '../../../base/platform/terminal/width.ts';

/** Receives the locks as they are read. */
export interface ListingSink {
  lock(lock: ListedLock): Promise<void>;
  /** The current target has finished or failed. */
  endOfTarget(): void;
  /** Writes the buffered rows. Called even if the listing failed. */
  flush(): Promise<void>;
  /** Called after a complete listing. */
  end(summary: ListSummary): Promise<void>;
}

/** Prints each server warning once, because it applies to many rows. */
export function serverWarner(
  io: Io,
  progress: ProgressLine,
): (answer: Pick<LockSnapshot, 'server'>) => void {
  const warned = new Set<string>();
  return ({ server }) => {
    if (server.replicaOf === undefined && server.doubts === undefined) return;
    for (const warning of serverWarnings(server)) {
      if (warned.has(warning)) continue;
      warned.add(warning);
      progress.clear();
      writeNotes([warning], io);
    }
  };
}

export interface ListingPlace {
  readonly writer: LineWriter;
  readonly progress: ProgressLine;
  /** With several targets, the label that identifies each row's source. */
  readonly withTarget: TargetWord | false;
  /** Set if the locks come from a capture. */
  readonly capture?: CaptureOrigin;
}

export async function openListing(
  options: { readonly output: string; readonly headers: boolean; readonly stuck?: true },
  io: Io,
  place: ListingPlace,
): Promise<ListingSink> {
  switch (options.output) {
    case 'name':
      // A tab is a safe separator, because tabs in names are escaped.
      return lineSink(place, (listed) => nameLine(listed, place.withTarget));
    case 'jsonl':
      return lineSink(place, (listed) => lockLine(listed, place.capture?.takenAt));
    case 'json':
      return documentSink(place);
    default: {
      const layout = {
        wide: options.output === 'wide',
        withTarget: place.withTarget,
        brief: io.outIsTerminal,
        width: io.columns,
        nowMs: readAt(place),
        paint: await paintFor(io),
      };
      const usual = listColumns(layout);
      const columns = options.stuck === true ? rankedColumns(usual, layout) : usual;
      // Wide output never truncates or hides columns.
      const fitTo = options.output === 'wide' ? undefined : io.columns;
      return new TableSink(place, { ...options, io, columns, fitTo });
    }
  }
}

function readAt({ capture }: ListingPlace): () => number {
  return capture === undefined ? () => Date.now() : () => Date.parse(capture.takenAt);
}

/** Other commands accept the `CONTEXT/NAME` form. */
function nameLine({ lock, target, context }: ListedLock, withTarget: TargetWord | false): string {
  if (withTarget === false) return lock.ref.name;
  return withTarget === 'context' && context !== undefined
    ? `${context}/${lock.ref.name}`
    : `${target}\t${lock.ref.name}`;
}

const nothing = (): Promise<void> => Promise.resolve();

function lineSink(place: ListingPlace, form: (lock: ListedLock) => string): ListingSink {
  return {
    lock: (lock) => {
      place.progress.clear();
      return place.writer.line(form(lock));
    },
    endOfTarget: () => undefined,
    flush: nothing,
    end: nothing,
  };
}

/** Streams one JSON document. An interrupted listing deliberately leaves invalid JSON. */
function documentSink({ writer, progress, capture }: ListingPlace): ListingSink {
  const origin = capture === undefined ? '' : `"capture":${toJsonLine(capture)},`;
  let before = `{"schemaVersion":${schemaVersion},${origin}"locks":[\n  `;
  return {
    lock: (listed) => {
      progress.clear();
      const separator = before;
      before = ',\n  ';
      return writer.text(separator + lockLine(listed, capture?.takenAt));
    },
    endOfTarget: () => undefined,
    flush: nothing,
    end: (summary) => {
      const opening = before === ',\n  ' ? '\n' : before.trimEnd();
      return writer.line(`${opening}],"summary":${toJsonLine(summaryJson(summary))}}`);
    },
  };
}

const pageRows = 200;
const pageWaitMs = 500;
/** Wait longer with several targets, because the next one may have longer names. */
const pageWaitOfSeveralMs = 2500;

interface TableForm {
  readonly headers: boolean;
  readonly io: Io;
  readonly columns: readonly Column<ListedLock>[];
  /** The maximum width. Undefined for no limit. */
  readonly fitTo: number | undefined;
}

/**
 * Buffers the first page of each target to compute the column widths. Fast targets share one page.
 * Later rows are written as they arrive.
 */
class TableSink implements ListingSink {
  readonly #place: ListingPlace;
  readonly #form: TableForm;
  #page: ListedLock[] = [];
  #table: FittedTable<ListedLock> | undefined;
  /** The rows that determine the column widths. */
  readonly #sample: ListedLock[] = [];
  #nameCells = 0;
  #holding = true;
  #timer: NodeJS.Timeout | undefined;

  constructor(place: ListingPlace, form: TableForm) {
    this.#place = place;
    this.#form = form;
  }

  lock(lock: ListedLock): Promise<void> {
    if (this.#holding || this.#table === undefined) return this.#hold(lock);
    if (this.#needsRefit(lock, this.#table)) return this.#write([lock]);
    this.#place.progress.clear();
    return this.#place.writer.line(this.#table.layout.line(lock));
  }

  async #hold(lock: ListedLock): Promise<void> {
    this.#page.push(lock);
    // A slow listing (--rate, few locks among many records) must not look like an empty one.
    this.#timer ??= setTimeout(
      () => {
        void this.flush();
      },
      this.#place.withTarget === false ? pageWaitMs : pageWaitOfSeveralMs,
    );
    if (this.#page.length >= pageRows) await this.flush();
  }

  endOfTarget(): void {
    this.#holding = true;
  }

  end(): Promise<void> {
    return nothing();
  }

  /** Uses one write, so that later rows cannot interleave with the buffered ones. */
  async flush(): Promise<void> {
    clearTimeout(this.#timer);
    [this.#timer, this.#holding] = [undefined, false];
    const page = this.#page;
    if (page.length === 0) return;
    this.#page = [];
    await this.#write(page);
  }

  /** A later row may have a longer name, or the first value of a hidden column. */
  #needsRefit(row: ListedLock, { empty }: FittedTable<ListedLock>): boolean {
    const { fitTo } = this.#form;
    if (fitTo === undefined) return false;
    return (
      Math.min(nameCells(row), fitTo) > this.#nameCells || empty.some((one) => hasValue(one, row))
    );
  }

  #write(page: readonly ListedLock[]): Promise<void> {
    const { headers, io } = this.#form;
    const previous = this.#table?.layout.heading();
    this.#place.progress.clear();
    const { layout } = (this.#table = this.#fit(page));
    // A terminal gets a new header whenever the columns move. A pipe gets only one.
    const needsHeader =
      previous === undefined || (io.outIsTerminal && previous !== layout.heading());
    const lines = page.map((lock) => layout.line(lock));
    if (headers && needsHeader) lines.unshift(layout.heading());
    return this.#place.writer.text(asLines(lines));
  }

  #fit(page: readonly ListedLock[]): FittedTable<ListedLock> {
    const { columns, fitTo, io } = this.#form;
    this.#sample.push(...page);
    this.#nameCells = Math.max(this.#nameCells, ...page.map(nameCells));
    const table = fitTable(columns, this.#sample, fitTo);
    const { dropped } = table.layout;
    if (dropped.some((title) => this.#table?.layout.dropped.includes(title) !== true))
      writeNotes([`hidden columns: ${dropped.join(', ')}; use -o wide to show them`], io);
    return table;
  }
}

function nameCells({ lock }: ListedLock): number {
  return displayWidth(lock.ref.name);
}
