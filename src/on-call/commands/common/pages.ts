/** A pager for text that is longer than the terminal. */
import { stripVTControlCharacters } from 'node:util';
import { displayWidth } from '../../../base/platform/terminal/width.ts';
import { terminalSize, type Key, type ScreenSize } from '../../../cli/full-screen.ts';
import type { Io } from '../../../cli/io.ts';
import { askKey } from '../../../cli/prompts.ts';

/** Clears the terminal by moving its contents into the scrollback. */
export async function clearTerminal(io: Io): Promise<void> {
  const { rows } = terminalSize();
  await io.out(`\u001b[${rows};1H${'\n'.repeat(rows)}\u001b[H`);
}

/** Rows reserved for the prompt and the blank line before it. */
const footRows = 2;

/**
 * Splits lines into pages. The first line is the heading of every page. Lines may be colored and
 * wider than the terminal.
 */
export function pagesOf(
  lines: readonly string[],
  { columns, rows }: ScreenSize,
): readonly (readonly string[])[] {
  const height = (line: string): number =>
    Math.max(1, Math.ceil(displayWidth(stripVTControlCharacters(line)) / columns));
  const [heading = '', ...body] = lines;
  const room = Math.max(1, rows - footRows - height(heading));
  const pages: string[][] = [];
  let left = 0;
  for (const line of body) {
    if (pages.length === 0 || height(line) > left) {
      pages.push([heading]);
      left = room;
    }
    pages.at(-1)?.push(line);
    left -= height(line);
  }
  return pages.length === 0 ? [[heading]] : pages;
}

/**
 * Shows the pages until the user leaves. `goesBack` is the prompt on the last page.
 * @throws {Interrupted} on Ctrl-C
 */
export async function showPages(lines: readonly string[], goesBack: string, io: Io): Promise<void> {
  const pages = pagesOf(lines, terminalSize());
  for (let at = 0; at < pages.length;) {
    await clearTerminal(io);
    await io.out(`${(pages[at] ?? []).join('\n')}\n`);
    const isLast = at === pages.length - 1;
    const key = await askKey(
      isLast
        ? `\n${goesBack}`
        : `\npage ${at + 1} of ${pages.length}; Space or Enter: next, Esc: back `,
      io,
    );
    const step = stepOf(key);
    if (step === 'leave') return;
    at = Math.max(0, at + step);
  }
}

const steps: Partial<Readonly<Record<Exclude<Key, object>, number | 'leave'>>> = {
  enter: 1,
  down: 1,
  'page-down': 1,
  up: -1,
  'page-up': -1,
  escape: 'leave',
};
const charSteps: Readonly<Record<string, number | 'leave'>> = { ' ': 1, q: 'leave' };

/** Returns the number of pages to advance, which is 0 for an unbound key. */
function stepOf(key: Key): number | 'leave' {
  return (typeof key === 'string' ? steps[key] : charSteps[key.char]) ?? 0;
}
