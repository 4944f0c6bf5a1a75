import { expect, test } from 'vitest';
import {
  blocksOf,
  codeBlock,
  list,
  paragraph,
  section,
  table,
  type Content,
  type ReportDocument,
  type TableCell,
} from '../../../../src/base/reports/model.ts';
import { problemText } from '../../../../src/chaos/reports/problem-text.ts';
import { writeHtml } from '../../../../src/base/reports/writers/html.ts';
import { writeJunit } from '../../../../src/base/reports/writers/junit.ts';
import { packageFile, packageFolder } from '../../../../src/base/platform/package-files.ts';
import { writeMarkdown } from '../../../../src/base/reports/writers/markdown.ts';

const documentOf = (...content: Content): ReportDocument => ({
  title: 't',
  verdict: 'v',
  blocks: blocksOf(content),
});

test('text stays text in every part of a document', () => {
  const text = '<img src=x>\u001b';
  const rows: TableCell[][] = [[text], [{ lines: [text, text] }]];
  const blocks = blocksOf([
    paragraph([text, { text, tone: 'bad', style: 'strong' }, { text, style: 'code' }]),
    section(text, [list([text]), table([text], rows)], 'callout'),
    { kind: 'picture', label: text, legend: [text], draw: () => text },
  ]);
  const document = { title: text, verdict: text, blocks };
  const html = writeHtml(document);
  expect(html.split('&lt;img src=x&gt;\\x1b')).toHaveLength(13);
  expect(html).not.toContain('<img');
  expect(writeMarkdown(document).split(String.raw`\<img src=x\>\\x1b`)).toHaveLength(11);
});

test.each([
  ['- item', String.raw`\- item`],
  ['---', String.raw`\---`],
  ['1. item', String.raw`1\. item`],
  ['    code', 'code'],
  ['1.00 s', '1.00 s'],
])('a Markdown paragraph %j starts no list, rule or code block', (text, written) => {
  expect(writeMarkdown(documentOf(paragraph(text)))).toBe(`# v\n\n${written}\n`);
});

test('text cannot end a Markdown code block', () => {
  expect(writeMarkdown(documentOf(codeBlock('```\n# x')))).toBe('# v\n\n````\n```\n# x\n````\n');
});

test('Markdown omits details and draws no picture', () => {
  const details = [paragraph('detail')];
  const document = documentOf(section('a', details, 'folded'), section('b', details, 'appendix'), {
    kind: 'picture',
    label: '',
    legend: [],
    draw: () => expect.unreachable(),
  });
  expect(writeMarkdown(document)).toBe('# v\n');
});

test('a page without timelines or folded sections allows no script', () => {
  expect(writeHtml(documentOf(paragraph('<details>')))).not.toMatch(/<script|script-src/);
});

test('a problem with an empty hint ends with its message', () => {
  expect(problemText({ code: 'not-finished', message: 'm', hint: '' })).toBe(
    'Inconclusive (not-finished): m.',
  );
});

test('a saved report names a page of the manual without the folder of the installation', () => {
  const text = `See ${packageFile('docs/reference/sql.md')}.`;
  const document = documentOf(paragraph(text));
  const result = { kind: 'failure', message: text, details: [text] } as const;
  const suites = [{ name: 's', cases: [{ name: 'c', result }] }];
  const files = [writeHtml(document), writeMarkdown(document), writeJunit({ name: 'n', suites })];
  for (const file of files) {
    expect(file).toContain(' docs/reference/sql.md');
    expect(file).not.toContain(`${packageFolder}docs`);
  }
});
