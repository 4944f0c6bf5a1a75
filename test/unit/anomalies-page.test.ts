/** The anomalies in the manual show only code that test/soak/anomalies/anomalies.test.ts runs. */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { pathOf, races } from '../programs/anomalies/cases.ts';
import { blocksOf, sectionOf } from '../helpers/documents.ts';

const page = 'docs/reference/fixing-violations.md';

const unindent = (text: string) => `\n${text.replace(/^ +/gm, '')}\n`;
const read = (name: string) => unindent(readFileSync(pathOf(name), 'utf8'));
const codeIn = (text: string) => blocksOf(text).map(({ lines }) => unindent(lines.join('\n')));

/** The fixed routes of the SQL service, which follow its faulty ones. */
const fixedRoutes = read('sql/server.js').split('const fixed =')[1];

it('has no code before the first anomaly, and one section for each', () => {
  const [introduction = '', ...sections] = sectionOf(page, 'Anomalies').split(/^### /m);
  const anchors = sections.map((text) => text.split('\n')[0]?.toLowerCase().replaceAll(' ', '-'));
  expect(codeIn(introduction)).toEqual([]);
  expect(anchors).toEqual(Object.keys(races));
});

describe.each(Object.entries(races))('%s', (code, { migration }) => {
  const heading = code.replaceAll('-', ' ').replace(/^./, (first) => first.toUpperCase());

  it('shows its migration, and then its fixed route', () => {
    const blocks = codeIn(sectionOf(page, heading));
    if (migration) expect(blocks[0]?.trim()).toBe(read(migration).trim());
    const fixes = blocks.slice(migration ? 1 : 0);
    expect(fixes).not.toEqual([]);
    for (const block of fixes) expect(fixedRoutes).toContain(block);
  });
});
