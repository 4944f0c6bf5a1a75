/**
 * Writes a report as one self-contained HTML page. Its policy forbids the browser to fetch anything,
 * and its timelines work without script, in print, and in dark mode.
 */
import { readFileSync } from 'node:fs';
import { escapeXml } from '../../platform/terminal/escape.ts';
import {
  linesOf,
  spansOf,
  type Block,
  type Phrase,
  type Picture,
  type ReportDocument,
  type ReportSection,
  type Table,
  type TableCell,
} from '../model.ts';
import { placeLabels } from '../place-labels.ts';
import { pictureDefinitions, renderPicture } from '../picture-svg.ts';
import { axisTicks } from '../time-axis.ts';

/** Every version begins its pages with this text, which marks a page as ours. */
export const pageStart = `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'`;

export function writeHtml({ title, verdict, blocks }: ReportDocument): string {
  const content = sectionHtml({ kind: 'section', title: verdict, blocks }, 1);
  // The script zooms timelines and unfolds sections for printing. Other pages allow no script.
  const isScripted = /<svg|<details>/.test(content);
  const scriptPolicy = isScripted ? "; script-src 'unsafe-inline'" : '';
  const script = [placeLabels.toString(), axisTicks.toString(), asset('page.js')].join('\n');
  return `${pageStart}${scriptPolicy}">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${escapeXml(title)}</title>
<style>${asset('page.css')}</style>
</head>
<body>
${isScripted ? `${pictureDefinitions}\n${content}\n<script>${script}</script>` : content}
</body>
</html>
`;
}

function asset(name: string): string {
  return readFileSync(new URL(`../page/${name}`, import.meta.url), 'utf8');
}

function blockHtml(block: Block, level: number): string {
  switch (block.kind) {
    case 'section':
      return sectionHtml(block, level);
    case 'paragraph':
      return element('p', block.text);
    case 'list': {
      const tag = block.ordered ? 'ol' : 'ul';
      return `<${tag}>${elements('li', block.items)}</${tag}>`;
    }
    case 'table':
      return tableHtml(block);
    case 'code':
      return element('pre', block.text.replaceAll('\r\n', '\n').replaceAll('\t', '    '));
    case 'picture':
      return pictureHtml(block);
  }
}

function sectionHtml({ title, blocks, style }: ReportSection, level: number): string {
  const body = (inner: number): string => blocks.map((one) => blockHtml(one, inner)).join('\n');
  if (style === 'folded') return `<details>${element('summary', title)}${body(level)}</details>`;
  if (style === 'unprinted')
    return `<details class="unprinted">${element('summary', title)}${body(level + 1)}</details>`;
  const html = `${element(`h${level}`, title)}\n${body(level + 1)}`;
  return style === 'callout' ? `<div class="callout">${html}</div>` : html;
}

/** A phrase of one span gives its tone to the whole element. */
function element(tag: string, phrase: Phrase): string {
  const spans = spansOf(phrase);
  const whole = spans.length === 1 ? spans[0]?.tone : undefined;
  const parts = spans.map(({ text, tone, style, page }) => {
    if (page !== undefined) return link(text, page);
    const html = style === undefined ? escapeXml(text) : `<${style}>${escapeXml(text)}</${style}>`;
    return tone === whole ? html : `<span${classOf(tone)}>${html}</span>`;
  });
  return `<${tag}${classOf(whole)}>${parts.join('')}</${tag}>`;
}

/** With every segment encoded, the path cannot name a scheme or another host. */
function link(text: string, page: string): string {
  const path = page.split(/\/+/).map(encodeURIComponent).join('/');
  return `<a href="${escapeXml(path)}">${escapeXml(text)}</a>`;
}

function elements(tag: string, phrases: readonly Phrase[]): string {
  return phrases.map((phrase) => element(tag, phrase)).join('');
}

function classOf(name: string | undefined): string {
  return name === undefined ? '' : ` class="${name}"`;
}

function tableHtml({ heads, rows, style }: Table): string {
  const lines = [elements('th', heads), ...rows.map((row) => rowHtml(row, heads.length))];
  const body = lines.map((line) => `<tr>${line}</tr>`).join('\n');
  return `<div class="scroll"><table${classOf(style)}>${body}</table></div>`;
}

/** The last cell of a short row spans the remaining columns. */
function rowHtml(row: readonly TableCell[], columns: number): string {
  const cells = row.map(cellHtml);
  if (row.length >= columns) return cells.join('');
  const wide = cells.pop()?.replace('<td', `<td colspan="${columns - row.length + 1}"`);
  return [...cells, wide].join('');
}

function cellHtml(cell: TableCell): string {
  const lines = linesOf(cell);
  return lines.length > 1 ? `<td>${elements('div', lines)}</td>` : element('td', lines[0] ?? '');
}

const buttons = [
  ['in', '+', 'zoom in'],
  ['out', '−', 'zoom out'],
  ['left', '←', 'earlier'],
  ['right', '→', 'later'],
  ['all', 'all', 'whole run'],
].map(
  ([act, text, label]) =>
    `<button type="button" data-do="${act}" aria-label="${label}">${text}</button>`,
);

function pictureHtml({ label, legend, draw }: Picture): string {
  const picture = draw();
  const warning = (text: string): string => element('p', { text, tone: 'warn' });
  if (typeof picture === 'string') return warning(picture);
  return `<div class="timeline"><div class="tools">${buttons.join('')}</div>
<div class="scroll">${renderPicture(picture, label)}</div>
<p class="legend">${elements('span', legend)}</p>
${picture.leftOut.map(warning).join('')}</div>`;
}
