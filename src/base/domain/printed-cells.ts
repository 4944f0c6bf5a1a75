/** Finds the values of secret columns and fields in what a client such as psql or redis-cli has printed. */
import { namesSecret } from './secret-values.ts';

type Cell = readonly [name: string, value: string];

/** The name in `name=value`, `name: value`, or `name | value`. */
const nameOnLine = /(?<![\w-])([\w-]{1,60})(?:=|: | += | +\| )/g;
/** A field of a hash, and its value. */
const nextLine = /^(?: *\d+\) ")?([\w-]{1,60})"?(?=\r?\n(?: *\d+\) ")?([^\s"]+)"?\r?$)/gm;

export function printedCells(text: string): readonly Cell[] {
  const fields = [...text.matchAll(nextLine)].map(([, name = '', value = '']): Cell => [
    name,
    value,
  ]);
  const others = [...fields, ...tableCells(text)].filter(([name]) => namesSecret(name));
  return [...sameLineCells(text), ...others];
}

/** A name inside the value of a secret is skipped, so that no text is read twice. */
function sameLineCells(text: string): readonly Cell[] {
  const value = /[^\s"',;&)\]}]*/y;
  const cells: Cell[] = [];
  for (const { 0: whole, 1: name = '', index } of text.matchAll(nameOnLine)) {
    if (index + whole.length <= value.lastIndex || !namesSecret(name)) continue;
    value.lastIndex = index + whole.length;
    cells.push([name, value.exec(text)?.[0] ?? '']);
  }
  return cells;
}

/** The lines after a header that have as many columns as it has. */
function tableCells(text: string): readonly Cell[] {
  let header: readonly string[] = [];
  return text.split('\n').flatMap((line) => {
    const cells = line.split(/[|\t]/).map((cell) => cell.trim());
    if (cells.length === header.length)
      return cells.map((one, at): Cell => [header[at] ?? '', one]);
    if (cells.length > 1) header = cells.every((cell) => /^\w{0,64}$/.test(cell)) ? cells : [];
    return [];
  });
}
