/**
 * The parts of a self-contained HTML report. Its policy forbids the browser to fetch anything, and
 * its timelines work without script, in print, and in dark mode.
 */
import { readFileSync } from 'node:fs';
import type { RunPicture } from '../../domain/run/run-picture.ts';
import { escapeXml } from '../../platform/terminal/escape.ts';
import { placeLabels } from '../place-labels.ts';
import { pictureDefinitions, renderPicture } from '../picture-svg.ts';
import { axisTicks } from '../time-axis.ts';

export function htmlPage(title: string, sections: readonly string[]): string {
  const policy = "default-src 'none'; style-src 'unsafe-inline'; script-src 'unsafe-inline'";
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="${policy}">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${escapeXml(title)}</title>
<style>${asset('page.css')}</style>
</head>
<body>
${pictureDefinitions}
${sections.join('\n')}
<script>${placeLabels.toString()}
${axisTicks.toString()}
${asset('page.js')}</script>
</body>
</html>
`;
}

function asset(name: string): string {
  return readFileSync(new URL(`../page/${name}`, import.meta.url), 'utf8');
}

export function element(tag: string, text: string, className?: string): string {
  const attribute = className === undefined ? '' : ` class="${className}"`;
  return `<${tag}${attribute}>${escapeXml(text)}</${tag}>`;
}

export function timelineHtml(
  picture: RunPicture,
  label: string,
  legend: readonly string[],
): string {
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
  return `<div class="timeline"><div class="tools">${buttons.join('')}</div>
<div class="scroll">${renderPicture(picture, label)}</div>
<p class="legend">${legend.map((text) => element('span', text)).join('')}</p>
${picture.leftOut.map((text) => element('p', text, 'warn')).join('')}</div>`;
}

export function table(title: string, heads: readonly string[], rows: readonly string[]): string {
  if (rows.length === 0) return '';
  const head = heads.map((text) => element('th', text)).join('');
  const heading = title === '' ? '' : element('h3', title);
  return `${heading}<div class="scroll"><table><tr>${head}</tr>\n${rows.join('\n')}\n</table></div>`;
}
