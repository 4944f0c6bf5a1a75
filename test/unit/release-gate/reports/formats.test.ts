import { describe, expect, test } from 'vitest';
import {
  auditDocument,
  auditJson,
  auditTestResults,
} from '../../../../src/release-gate/reports/formats.ts';
import { writeJunit } from '../../../../src/base/reports/writers/junit.ts';
import { writeMarkdown } from '../../../../src/base/reports/writers/markdown.ts';
import { renderAudit } from '../../../../src/release-gate/reports/table.ts';
import { plainPaint } from '../../../../src/base/platform/terminal/paint.ts';
import { evidence, report } from './audit-report.ts';

describe('an audit as a table', () => {
  const lines = renderAudit(report, { paint: plainPaint });

  test('a terminal gets the findings and a count, and --verbose adds the other checks', () => {
    const shown = (verbose: boolean) =>
      renderAudit(report, { paint: plainPaint, columns: 80, verbose }).join('\n');
    expect(shown(false)).toMatch(/^FAIL .*^UNKN .*1 not applicable/ms);
    expect(shown(false)).not.toMatch(/^n\/a|seen:/m);
    expect(shown(true)).toMatch(/seen:.*^n\/a/ms);
  });

  test('lists failures first, with fix and evidence, and totals last', () => {
    expect(lines).toEqual([
      'Audit of redis://h:1 at 2026-12-01T10:00:00.000Z',
      'FAIL  med   A3  title of A3  <|y; expected z',
      '                fix: mend A3',
      '                seen: CONFIG GET x: <|y',
      'FAIL  low   A4  title of A4  n; expected m',
      '                fix: mend A4',
      '                waiver: the waiver of x ended',
      '                seen: CONFIG GET x: <|y',
      'UNKN  med   A2  title of A2  refused; grant +x',
      'UNKN  med   A6  title of A6  no; ask (allowed)',
      'WAIV  high  A7  title of A7  waived until 2027-01-31 by storage: "OPS-88"; lru; expected noeviction',
      'pass  high  A1  title of A1  good',
      'n/a   high  A5  title of A5  none there',
      '1 passed · 2 failed · 2 unknown · 1 waived · 1 not applicable',
    ]);
  });

  test('wraps to the terminal width without splitting or losing words', () => {
    const long =
      'this version is end-of-life, and the server does not report whether its distribution patches it';
    const [first, ...more] = report.results;
    if (first === undefined) throw new Error('no result');
    const judgement = { state: 'fail', found: long, wanted: 'less', evidence } as const;
    const results = [{ ...first, judgement, fix: long }, ...more];
    for (const columns of [60, 80, 120]) {
      const fitted = renderAudit({ ...report, results }, { paint: plainPaint, columns });
      expect(fitted.slice(1, -1).filter((line) => line.length > columns)).toEqual([]);
      const words = fitted.join(' ').replace(/\s+/g, ' ');
      expect(words).toContain(`${long}; expected less`);
      expect(words).toContain(`fix: ${long}`);
    }
  });

  test('prints a remedy shared by several unknown results once', () => {
    const remedy = 'declare what they are for in a --profile: { version: 1, locks: [] }';
    const unknowns = report.results.slice(0, 2).map((result) => ({
      ...result,
      judgement: { state: 'unknown', reason: 'who knows', remedy, evidence: [] } as const,
    }));
    const told = renderAudit({ ...report, results: unknowns }, { paint: plainPaint });
    expect(told.slice(1, 3)).toEqual([
      `UNKN  high  A1  title of A1  who knows; ${remedy}`,
      'UNKN  med   A2  title of A2  who knows; see A1',
    ]);
  });

  test('shows the rationale and evidence of passed checks with --verbose', () => {
    const full = renderAudit(report, { paint: plainPaint, verbose: true });
    const passed = full.indexOf('pass  high  A1  title of A1  good');
    expect(full.slice(passed + 1, passed + 3).map((line) => line.trim())).toEqual([
      'why: because',
      'seen: CONFIG GET x: <|y',
    ]);
  });
});

test('JUnit reports failures and errors only for results that affect the exit code', () => {
  const xml = writeJunit(auditTestResults([report]));
  expect(xml).toContain('tests="7" failures="1" errors="1" skipped="4"');
  expect(xml).toContain('<failure message="FAIL: &lt;|y; expected z">');
  expect(xml).toContain('name="A2 title of A2"><error ');
});

test('Markdown escapes server values', () => {
  const text = writeMarkdown(auditDocument(report));
  expect(text).toContain('# Audit of redis://h:1: failed');
  expect(text).toContain('| FAIL | med | A3 | title of A3 | \\<\\|y; expected z |');
  expect(text).toContain('- A3: fix: mend A3 · seen: CONFIG GET x: \\<\\|y');
});

test('JSON and JUnit report each target separately', () => {
  const other = { ...report, target: 'etcd://h:2' };
  const targets = [{ target: 'redis://h:1' }, { target: 'etcd://h:2' }];
  expect(JSON.parse(auditJson([report, other], true))).toMatchObject({ audits: targets });
  const xml = writeJunit(auditTestResults([report, other]));
  expect(xml).toContain('<testsuites name="fencepost audit" tests="14" failures="2" errors="2">');
  expect(xml.match(/<testsuite name="[^"]*"/g)).toEqual([
    '<testsuite name="redis://h:1"',
    '<testsuite name="etcd://h:2"',
  ]);
});

test('JSON includes the state, evidence and fix of each check', () => {
  expect(JSON.parse(auditJson([report]))).toMatchObject({
    schemaVersion: 1,
    verdict: 'failed',
    checks: [
      { id: 'A1', state: 'pass' },
      { id: 'A2', state: 'unknown', remedy: 'grant +x' },
      { id: 'A3', state: 'fail', fix: 'mend A3', evidence },
      {},
      {},
      { unknownAllowed: true },
      { state: 'waived', was: 'fail', waiver: { owner: 'storage' } },
    ],
  });
});
