/** Writes the summary of a report as Markdown, for CI jobs, pull requests and tickets. */
import { escapeMarkdown, printable } from '../../platform/terminal/escape.ts';
import {
  linesOf,
  spansOf,
  type Block,
  type Phrase,
  type ReportDocument,
  type Table,
  type TableCell,
} from '../model.ts';

export function writeMarkdown({ verdict, blocks }: ReportDocument): string {
  return `${chunksOf({ kind: 'section', title: verdict, blocks }, 1).join('\n\n')}\n`;
}

function chunksOf(block: Block, level: number): readonly string[] {
  switch (block.kind) {
    case 'section':
      if (block.style === 'folded' || block.style === 'appendix') return [];
      return [
        `${'#'.repeat(level)} ${inline(block.title)}`,
        ...block.blocks.flatMap((inner) => chunksOf(inner, level + 1)),
      ];
    case 'paragraph':
      return [line(block.text)];
    case 'list':
      return [block.items.map((item) => `${block.ordered ? '1.' : '-'} ${line(item)}`).join('\n')];
    case 'table':
      return [tableText(block)];
    case 'code':
      return [fenced(printable(block.text))];
    case 'picture':
      return [];
  }
}

function inline(phrase: Phrase): string {
  return spansOf(phrase)
    .map(({ text, style }) =>
      style === 'strong' ? `**${escapeMarkdown(text)}**` : escapeMarkdown(text),
    )
    .join('');
}

/** At the start of a line, an indent, a dash or a number would be markup too. */
function line(phrase: Phrase): string {
  return inline(phrase)
    .trimStart()
    .replace(/^(\d*)([-+.)])(?=[ -]|$)/, '$1\\$2');
}

/** A cell cannot span columns here, so a short row is filled up. */
function tableText({ heads, rows }: Table): string {
  const filled = rows.map((cells) => heads.map((_, at) => cells[at] ?? ''));
  return [heads, heads.map(() => '---'), ...filled].map(row).join('\n');
}

function row(cells: readonly TableCell[]): string {
  const texts = cells.map((cell) => linesOf(cell).map(inline).join('<br>'));
  return `| ${texts.join(' | ')} |`;
}

/** The fence is longer than any run of backticks in the text. */
function fenced(text: string): string {
  let fence = '```';
  while (text.includes(fence)) fence += '`';
  return [fence, text, fence].join('\n');
}
