/**
 * The format-neutral content of a report. Commands build it from plain text, and `writers/` escape
 * that text for their format.
 */
import type { RunPicture } from '../domain/run-picture.ts';
import { withPortablePages } from '../platform/package-files.ts';

export type Tone = 'good' | 'warn' | 'bad' | 'faint';

export interface TextSpan {
  readonly text: string;
  readonly tone?: Tone | undefined;
  readonly style?: 'code' | 'strong' | undefined;
  /** The path of another saved page. Only HTML links to it. */
  readonly page?: string | undefined;
}

export interface TonedText {
  readonly text: string;
  readonly tone: Tone;
}

export type Phrase = string | TextSpan | readonly (string | TextSpan)[];

export type TableCell = Phrase | { readonly lines: readonly Phrase[] };

export interface Table<Cell = TableCell> {
  readonly kind: 'table';
  readonly heads: readonly string[];
  readonly rows: readonly (readonly Cell[])[];
  /** A schedule has the step number, and then a column for each worker. A row with one such cell spans them all. */
  readonly style?: 'schedule' | undefined;
}

export interface ReportSection {
  readonly kind: 'section';
  readonly title: Phrase;
  readonly blocks: readonly Block[];
  /**
   * A callout stands out. Markdown is a summary, and omits folded sections and appendices.
   * `unprinted` is folded on screen, and stays folded in print.
   */
  readonly style?: 'callout' | 'folded' | 'appendix' | 'unprinted' | undefined;
}

export interface Picture {
  readonly kind: 'picture';
  readonly label: string;
  readonly legend: readonly string[];
  /** Called only by formats that show pictures. A string says why there is none. */
  readonly draw: () => RunPicture | string;
}

export type Block =
  | ReportSection
  | Table
  | Picture
  | { readonly kind: 'paragraph'; readonly text: Phrase }
  | { readonly kind: 'code'; readonly text: string }
  | { readonly kind: 'list'; readonly items: readonly Phrase[]; readonly ordered: boolean };

/** What people read. */
export interface ReportDocument {
  /** The name of a browser tab. */
  readonly title: string;
  /** The first heading. */
  readonly verdict: Phrase;
  readonly blocks: readonly Block[];
}

/** What a CI system reads. */
export interface TestResults {
  readonly name: string;
  readonly suites: readonly TestSuite[];
  readonly tookMs?: number;
}

export interface TestSuite {
  readonly name: string;
  readonly cases: readonly TestCase[];
  /** Their products and versions. */
  readonly servers?: string | undefined;
  readonly tookMs?: number;
}

export interface TestCase {
  readonly name: string;
  /** Default: the name of the suite. */
  readonly className?: string;
  /** Absent if the case passed. */
  readonly result?: CaseResult | undefined;
}

export interface CaseResult {
  readonly kind: 'failure' | 'error' | 'skipped';
  readonly message: string;
  /** Not shown for a skipped case. */
  readonly details?: readonly string[];
}

/** The builders below return undefined for empty content, and `blocksOf` drops it. */
export type Content = readonly (Block | undefined)[];

export function blocksOf(content: Content): readonly Block[] {
  return content.filter((block) => block !== undefined);
}

export function section(
  title: Phrase,
  content: Content,
  style?: ReportSection['style'],
): ReportSection | undefined {
  const blocks = blocksOf(content);
  return blocks.length === 0 ? undefined : { kind: 'section', title, blocks, style };
}

/** A section that is shown even without content, because its title states a result. */
export function resultSection(title: Phrase, content: Content): ReportSection {
  return { kind: 'section', title, blocks: blocksOf(content) };
}

export function paragraph(text: Phrase | undefined): Block | undefined {
  return text === undefined ? undefined : { kind: 'paragraph', text };
}

export function warnings(lines: readonly string[]): Content {
  return lines.map((text) => paragraph({ text, tone: 'warn' }));
}

export function codeBlock(text = ''): Block | undefined {
  return text === '' ? undefined : { kind: 'code', text };
}

export function list(items: readonly Phrase[], { ordered = false } = {}): Block | undefined {
  return items.length === 0 ? undefined : { kind: 'list', items, ordered };
}

export function table<Cell extends TableCell = TableCell>(
  heads: readonly string[],
  rows: Table<Cell>['rows'],
  style?: Table['style'],
): Table<Cell> | undefined {
  return rows.length === 0 ? undefined : { kind: 'table', heads, rows, style };
}

/** As a file shows them, which may be read on another machine. */
export function spansOf(phrase: Phrase): readonly TextSpan[] {
  return [phrase]
    .flat()
    .map((part) => (typeof part === 'string' ? { text: part } : part))
    .map((span) => ({ ...span, text: withPortablePages(span.text) }));
}

export function linesOf(cell: TableCell): readonly Phrase[] {
  return typeof cell === 'object' && 'lines' in cell ? cell.lines : [cell];
}
