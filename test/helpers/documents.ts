/** Reads the parts of a page of the manual. */
import { readFileSync } from 'node:fs';

const root = new URL('../../', import.meta.url);

export interface Block {
  /** 1-based line number of the opening fence. */
  readonly line: number;
  readonly language: string;
  readonly lines: readonly string[];
  /** The path from a preceding `<!-- file: PATH -->` comment. */
  readonly file: string | undefined;
}

/** @param name the path relative to the repository root */
export function textOf(name: string): string {
  return readFileSync(new URL(name, root), 'utf8');
}

/** Every fenced block of a page, in order. */
export function blocksOf(text: string): readonly Block[] {
  const blocks: { line: number; language: string; lines: string[]; file: string | undefined }[] =
    [];
  let inside = false;
  let file: string | undefined;
  text.split('\n').forEach((line, index) => {
    const fence = /^\s*(?:```|~~~)(.*)$/.exec(line);
    if (fence !== null) {
      inside = !inside;
      if (inside) blocks.push({ line: index + 1, language: fence[1] ?? '', lines: [], file });
      file = undefined;
    } else if (inside) {
      blocks.at(-1)?.lines.push(line);
    } else {
      file = /^<!-- file: (.*) -->$/.exec(line)?.[1] ?? file;
    }
  });
  return blocks;
}

/** The text under a heading, including its subsections. */
export function sectionOf(page: string, heading: string): string {
  const text = textOf(page);
  const found = [...text.matchAll(/^(#+) (.*)$/gm)].find(([, , title]) => title === heading);
  if (found === undefined) throw new Error(`${page} has no heading "${heading}"`);
  const [line, marks = ''] = found;
  const next = new RegExp(`^#{1,${marks.length}} `, 'm');
  return text.slice(found.index + line.length).split(next)[0] ?? '';
}

/** The cells of the table rows under a heading that begin with a code span. */
export function rowsOf(page: string, heading: string): readonly (readonly string[])[] {
  return [...sectionOf(page, heading).matchAll(/^\| (`.*)\|$/gm)].map(([, row = '']) =>
    row.split('|').map((cell) => cell.trim()),
  );
}

/** The contents of the code spans in a text. */
export function codesIn(text = ''): readonly string[] {
  return [...text.matchAll(/`([^`]+)`/g)].map(([, code = '']) => code);
}
