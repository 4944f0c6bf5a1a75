import { describe, expect, test } from 'vitest';
import type { ChecklistReport } from '../../../../src/release-gate/model/checklist.ts';
import {
  checklistJson,
  checklistTestResults,
  renderChecklist,
} from '../../../../src/release-gate/reports/checklist.ts';
import { writeHtml } from '../../../../src/base/reports/writers/html.ts';
import { writeJunit } from '../../../../src/base/reports/writers/junit.ts';
import { writeMarkdown } from '../../../../src/base/reports/writers/markdown.ts';
import { plainPaint } from '../../../../src/base/platform/terminal/paint.ts';
import { checklistDocument } from '../../../../src/release-gate/reports/checklist-page.ts';

const report: ChecklistReport = {
  service: '<orders>',
  file: 'c.yaml',
  at: '2026-12-10T12:00:00.000Z',
  verdict: 'failed',
  code: [],
  lockServices: [],
  servers: [],
  invariantResults: [],
  coverage: [],
  findings: [],
  risks: [],
  acceptedRisks: [],
  isProgramUntested: false,
  tested: [],
  notTested: [],
  untestedFiles: [],
  notCounted: [],
  signatures: [],
  points: [
    {
      number: 1,
      id: 'scope',
      question: 'Which one?',
      state: 'answered',
      sources: [{ source: 'Ana', state: 'ok', text: 'this | that\u001b[2J' }],
    },
    {
      number: 11,
      id: 'alternatives',
      question: 'What else?',
      state: 'failed',
      sources: [{ source: 'Bo', state: 'contradicted', text: 'an index would do' }],
    },
    {
      number: 12,
      id: 'fault-tests',
      question: 'Tested?',
      state: 'unanswered',
      sources: [{ source: 'scenario x', state: 'missing', text: 'no run', next: 'run it' }],
    },
  ],
  decisions: [{ problem: 'p', cost: 'c', mechanism: 'unique index', lock: 'none' }],
};

const risk = { id: 'R16', scope: 'redis://h:1' };

describe('a checklist', () => {
  test('as text shows points, sources, next steps and the decisions under point 11', () => {
    expect(renderChecklist(report, plainPaint, { verbose: true })).toEqual([
      'Checklist of <orders> at 2026-12-10T12:00:00.000Z',
      'ok    1  Which one?',
      String.raw`          ok: Ana: this | that\x1b[2J`,
      'FAIL 11  What else?',
      '          failed: Bo: an index would do',
      '          · p (cost of a duplicate: c)',
      '            unique index; lock: none',
      'OPEN 12  Tested?',
      '          missing: scenario x: no run; next: run it',
      '',
      'Do not ship <orders>: question 11 failed (alternatives)',
      '1 answered · 1 failed · 1 open',
    ]);
  });

  test('marks a point that only a signature answers', () => {
    const answer = { source: 'Ana', state: 'ok', text: 'yes', isAnswer: true } as const;
    const check = { source: 'check R04', state: 'ok', text: 'set' } as const;
    const points = [[answer], [answer, check]].flatMap((sources) =>
      report.points.slice(0, 1).map((point) => ({ ...point, sources })),
    );
    expect(renderChecklist({ ...report, points }, plainPaint).slice(1, 3)).toEqual([
      'ok    1  Which one? (signed, not measured)',
      'ok    1  Which one?',
    ]);
  });

  test.each([
    [false, 'RISK'],
    [true, 'WAIV'],
  ])('never says ok above a risk (waived: %s)', (areRisksAccepted, word) => {
    const sources = [{ source: 'test', state: 'tolerated', text: '', findings: [risk] } as const];
    const points = report.points.slice(0, 1).map((one) => ({ ...one, sources, areRisksAccepted }));
    expect(renderChecklist({ ...report, points }, plainPaint)[1]).toBe(`${word}  1  Which one?`);
  });

  test('gives the waiver of an open risk in each format, and is no pass in JUnit', () => {
    const findings = [{ ...risk, text: 'no TLS', points: [] }];
    const open: ChecklistReport = { ...report, verdict: 'unanswered', points: [], findings };
    const xml = writeJunit(checklistTestResults(open));
    const texts = [
      renderChecklist(open, plainPaint).join(),
      writeMarkdown(checklistDocument(open)),
      xml,
    ];
    for (const text of texts) expect(text).toMatch(/id: R16, .*expires: 2027-01-09/);
    expect(xml).toContain('errors="1"');
  });

  test('wraps to the terminal width without losing text', () => {
    const question =
      'Which business resource does the lock protect, and is the key exactly its scope?';
    const points = report.points.map((point) => ({ ...point, question }));
    const lines = renderChecklist({ ...report, points }, plainPaint, {
      columns: 60,
      verbose: true,
    });
    expect(lines.filter((line) => line.length > 60)).toEqual([]);
    expect(lines.join(' ').replace(/\s+/g, ' ')).toContain(question);
  });

  test('as JUnit reports an unanswered point as an error', () => {
    const xml = writeJunit(checklistTestResults(report));
    expect(xml).toContain('tests="3" failures="1" errors="1"');
    expect(xml).toContain('<error message="unanswered">missing: scenario x');
  });

  test('as Markdown and HTML escapes untrusted markup', () => {
    const text = writeMarkdown(checklistDocument(report));
    expect(text).toContain(String.raw`# Do not ship \<orders\>: question 11 failed (alternatives)`);
    expect(text).toContain(String.raw`- ok: Ana: this \| that`);
    expect(text).toContain('| p | c | unique index | none |');
    const page = writeHtml(checklistDocument(report));
    expect(page).toContain(
      '<h1 class="bad">Do not ship &lt;orders&gt;: question 11 failed (alternatives)</h1>',
    );
    expect(page).toContain('<td>unique index</td>');
    expect(page).not.toContain('\u001b');
  });

  test('gives a reason once, and links a violation to its run', () => {
    const sources = ['pause', 'cut'].map(
      (fault) =>
        ({
          source: `test pay (${fault})`,
          state: 'contradicted',
          text: 'paid twice',
          runId: 'run-1',
        }) as const,
    );
    const points = report.points.map((point) => ({ ...point, state: 'failed', sources }) as const);
    const lines = renderChecklist({ ...report, points }, plainPaint);
    expect(lines.filter((line) => line.includes('paid twice'))).toEqual([
      expect.stringContaining('test pay (pause, cut)'),
    ]);
    expect(writeHtml(checklistDocument({ ...report, points }, 'data:"'))).toContain(
      'href="data%3A%22/run-1/report.html"',
    );
  });

  describe('with a violated invariant', () => {
    const held = {
      subject: 'orders',
      invariant: 'stock-adds-up',
      isDeclared: true,
      fault: 'overlap',
      result: 'held',
      count: 12,
      unit: 'trial',
      isPartial: false,
    } as const;
    const broken: ChecklistReport = {
      ...report,
      invariantResults: [held, { ...held, fault: 'pause', result: 'violated' }],
      risks: ['no TLS', 'an old version'],
    };

    test('begins with the invariant, names it in the decision, and only counts the risks', () => {
      const text = renderChecklist(broken, plainPaint).join('\n');
      expect(text).toMatch(/invariant +pause +overlap\nstock-adds-up +VIOLATED +held\n\nok /);
      expect(text).toContain('Do not ship <orders>: stock-adds-up was violated under pause');
      expect(text).not.toContain('no TLS');
      expect(renderChecklist(broken, plainPaint, { verbose: true })).toContain('  - no TLS');
    });

    test('that is passed says so if its audit saw no lock', () => {
      const passed = { ...report, verdict: 'passed', isAuditWithoutLocks: true } as const;
      expect(renderChecklist(passed, plainPaint).join('\n')).toMatch(
        /Ship .*the audit saw no lock/,
      );
    });

    test.each([
      ['unanswered', /risk 29.*stock-adds-up: held under overlap.*Missing:.*Do not ship/s],
      ['passed', /risk 29.*stock-adds-up: held under overlap.*Ship/s],
    ] as const)('that scrolls and is %s ends with what the reader must do', (verdict, order) => {
      const risks = Array.from({ length: 30 }, (_, at) => `risk ${at}`);
      const sources = [{ source: 'a test', state: 'missing', text: '', absent: true } as const];
      const points = verdict === 'passed' ? [] : report.points.map((one) => ({ ...one, sources }));
      const long = { ...report, invariantResults: [held], verdict, risks, points };
      expect(renderChecklist(long, plainPaint, { columns: 80 }).join('\n')).toMatch(order);
      expect(renderChecklist(long, plainPaint).join('\n')).not.toContain('held under');
    });

    test('says what to add for a question that lists no evidence', () => {
      const sources = [{ source: 'evidence', state: 'missing', text: '', absent: true } as const];
      const points = report.points.map((one) => ({ ...one, sources }));
      expect(renderChecklist({ ...report, points }, plainPaint).join('\n')).toMatch(
        /11, 12: checks, scenarios or an answer, of which c\.yaml lists none/,
      );
    });

    test.each([
      [{}, false],
      [{ isOfEarlierBuild: true }, true],
    ])('says whether the code has changed since the violation: %o', (build, hasChanged) => {
      const failure = { source: 'test', state: 'contradicted', text: '', runId: 'run' } as const;
      const points = broken.points.map((one) => ({
        ...one,
        sources: [{ ...failure, ...build }],
      }));
      const text = renderChecklist({ ...broken, points }, plainPaint).join(' ');
      expect(text.includes('in an earlier build')).toBe(hasChanged);
    });

    test('fails its first JUnit case', () => {
      expect(checklistTestResults(broken).suites[0]?.cases[0]).toMatchObject({
        name: 'invariant stock-adds-up under pause',
        result: { kind: 'failure' },
      });
    });
  });

  test("shows the team's answer, the evidence and an accepted risk beside the question", () => {
    const sources = [
      { source: 'Ana', state: 'ok', text: 'One key per order.', isAnswer: true },
      { source: 'check R04 on redis://h:1', title: 'No eviction', state: 'ok', text: 'noeviction' },
      { source: 'the audit', state: 'risk', text: 'it checked the lab', findings: [risk] },
    ] as const;
    const points = report.points
      .slice(0, 1)
      .map((point) => ({ ...point, sources, areRisksAccepted: true }));
    expect(writeMarkdown(checklistDocument({ ...report, points }))).toContain(
      '| 1 | answered, risk waived | **Which one?**<br>Answer of Ana: One key per order.<br>No eviction (audit check R04): noeviction<br>risk: the audit |',
    );
  });

  test('as JSON has its schema version', () => {
    expect(JSON.parse(checklistJson(report))).toMatchObject({ schemaVersion: 1, ...report });
  });
});
