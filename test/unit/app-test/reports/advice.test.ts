/** The advice under a finding: each fix once, next to its cause, and ready to be pasted. */
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { gapsOfKind } from '../../../../src/chaos/model/test-gaps.ts';
import type { Finding } from '../../../../src/chaos/model/app-report.ts';
import { plainPaint } from '../../../../src/base/platform/terminal/paint.ts';
import { exhibitAdvice, exhibitsOf } from '../../../../src/app-test/reports/exhibits.ts';
import { renderAppTerminal } from '../../../../src/app-test/reports/terminal.ts';
import { wholeTest } from '../../chaos/result/test-sketch.ts';

const report = wholeTest({ parts: [{ pause: ['violated'] }] });

function finding(invariant: string, code: string, more: Partial<Finding> = {}): Finding {
  const diagnosis = { cause: { code, text: code }, fix: `mend ${code}`, isFixGeneral: false };
  return { ...report.findings[0], invariant, ...diagnosis, ...more } as Finding;
}

test('one line accepts the risk for all invariants, and stands with its cause', () => {
  const advice = exhibitsOf([
    finding('sum', 'write-after-lease'),
    finding('no-foreign-release', 'unchecked-release'),
    finding('mail: once', 'write-after-lease'),
  ]).flatMap(exhibitAdvice);
  const pasted = advice.flatMap((line) => /tolerate:.*/.exec(line) ?? []).join('\n');
  expect(parse(pasted)).toHaveProperty('tolerate', [
    { invariant: ['sum', 'mail: once'], fault: 'lost-lock', reason: 'WHY' },
  ]);
  expect(advice.join('\n')).toMatch(/write-after-lease.*tolerate.*Cause: unchecked-release/s);
});

test('the fix of a single finding is on the last screen', () => {
  const findings = [finding('sum', 'write-after-lease')];
  const gaps = gapsOfKind('limit', ['A long gap. '.repeat(200)]);
  const text = renderAppTerminal({ ...report, findings, gaps }, plainPaint, 80);
  expect(text.split('\n').slice(-24)).toContain('  Fix: mend write-after-lease');
});

test('the last screen says what the first of several findings broke, and under which fault', () => {
  const findings = [
    finding('no-foreign-release', 'unchecked-release', { kind: 'lock', summary: 'A deleted it.' }),
    finding('sum', 'write-after-lease', { trial: 'pause:db:9' }),
  ];
  const gaps = gapsOfKind('limit', ['A long gap. '.repeat(200)]);
  const text = renderAppTerminal({ ...report, findings, gaps }, plainPaint, 80);
  expect(text.split('\n').slice(-24).join(' ').replace(/ +/g, ' ')).toContain(
    'built-in check no-foreign-release under pause, the first of 2 findings: A deleted it.',
  );
});

test('a fix is given once, even if another finding stands between its two findings', () => {
  const codes = ['write-after-lease', 'unchecked-release', 'write-after-lease'] as const;
  const findings = codes.map((code, at) =>
    finding('sum', code, { trial: `pause:db:${at}`, cause: { code, text: `cause ${at}` } }),
  );
  const text = renderAppTerminal({ ...report, findings }, plainPaint, undefined);
  expect(text.match(/mend \S+/g)).toEqual(['mend write-after-lease', 'mend unchecked-release']);
  expect(text.match(/Cause: /g)).toHaveLength(3);
});

test('violations with the same cause and no anomaly are one finding', () => {
  const findings = ['sum', 'count'].map((invariant) =>
    finding(invariant, 'write-after-lease', { trial: `pause:db:${invariant}` }),
  );
  const text = renderAppTerminal({ ...report, findings }, plainPaint, undefined);
  expect(text.match(/Cause: /g)).toHaveLength(1);
  expect(text).toContain('The same cause also violates count.');
});

test('one line tolerates a cause under every fault that shows it', () => {
  const findings = ['pause', 'cut'].map((fault) =>
    finding('sum', 'write-after-lease', { trial: `${fault}:db:1`, fault }),
  );
  const lines = exhibitsOf(findings)
    .flatMap(exhibitAdvice)
    .flatMap((line) => /tolerate: .*/.exec(line) ?? []);
  expect(lines.map((line): unknown => parse(line))).toMatchObject([
    { tolerate: [{ invariant: 'sum', fault: 'lost-lock' }] },
  ]);
});
