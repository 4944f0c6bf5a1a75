import { describe, expect, test } from 'vitest';
import { plainPaint } from '../../../../src/base/platform/terminal/paint.ts';
import { runTestResults } from '../../../../src/scenario-run/reports/junit.ts';
import { runDocument } from '../../../../src/scenario-run/reports/document.ts';
import { writeJunit } from '../../../../src/base/reports/writers/junit.ts';
import { writeMarkdown } from '../../../../src/base/reports/writers/markdown.ts';
import { renderRun } from '../../../../src/scenario-run/reports/terminal.ts';
import { hostileReport as report } from '../../../helpers/hostile-report.ts';

describe('a run as JUnit XML', () => {
  const xml = writeJunit(runTestResults(report));

  test('reports a violation as a failure and an unproven result as an error', () => {
    expect(xml).toContain('tests="5" failures="1" errors="3"');
    expect(xml).toContain('<failure message="VIOLATED">');
    expect(xml).toContain('<error message="no proof that the injected fault took effect">');
    expect(xml).toContain('<error message="DID NOT FAIL">');
  });

  test('reports non-applicable scenarios as skipped in a separate suite', () => {
    expect(xml).toContain('<testsuite name="not applicable" tests="1"');
    expect(xml.match(/<skipped message="/g)).toHaveLength(1);
  });

  test('is well-formed despite hostile input', () => {
    expect(wellFormed(xml)).toBe(true);
    expect(xml).not.toMatch(/[^\n\x20-\x7e]/);
  });
});

describe('a run on a terminal and as Markdown', () => {
  test('shows the witness and controls that did not fail, without control characters', () => {
    const text = renderRun(report, plainPaint).join('\n');
    expect(text).toContain('1.00 s  B writes');
    expect(text).toMatch(/^VIOLATED \S/m);
    expect(text).toContain('DID NOT FAIL');
    expect(text).not.toMatch(/[^\n\x20-\x7e·]/);
  });

  test('escapes pipes in Markdown table cells', () => {
    const tables = writeMarkdown(runDocument(report, () => undefined))
      .trimEnd()
      .split('\n\n')
      .filter((block) => block.startsWith('| '));
    const widths = tables.map((table) => [
      ...new Set(table.split('\n').map((row) => row.match(/(?<!\\)\|/g)?.length)),
    ]);
    // The results, the timeline, the survival table, the evidence, the faults and the controls.
    expect(widths).toEqual([[3], [3], [4], [4], [5], [4]]);
  });
});

/** Minimal XML check: tags nest, attributes are quoted and entities are known. */
function wellFormed(text: string): boolean {
  const open: string[] = [];
  const rest = text
    .replace(/^<\?xml [^?]*\?>\n/, '')
    .replace(
      /<(\/?)([a-z]+)((?: [a-z]+="[^"<]*")*)(\/?)>/g,
      (_tag, close: string, name: string, _attributes, empty: string) => {
        if (close === '/') return open.pop() === name ? '' : '<';
        if (empty === '') open.push(name);
        return '';
      },
    );
  return open.length === 0 && !rest.includes('<') && !/&(?!(amp|lt|gt|quot|apos|#10);)/.test(text);
}
