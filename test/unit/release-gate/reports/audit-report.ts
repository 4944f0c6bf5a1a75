/** An audit report with every check state, for testing output formats. */
import type {
  AuditReport,
  AuditResult,
  Judgement,
} from '../../../../src/locks/model/audit/audit-report.ts';

function result(
  id: string,
  severity: AuditResult['severity'],
  judgement: Judgement,
  unknownAllowed = false,
): AuditResult {
  const about = { title: `title of ${id}`, why: 'because', fix: `mend ${id}` };
  return { id, severity, judgement, unknownAllowed, ...about };
}

export const evidence = [{ command: 'CONFIG GET x', value: '<|y' }];
export const report: AuditReport = {
  target: 'redis://h:1',
  server: 'h:1',
  at: '2026-12-01T10:00:00.000Z',
  failOn: 'med',
  verdict: 'failed',
  results: [
    result('A1', 'high', { state: 'pass', found: 'good', wanted: 'good', evidence }),
    result('A2', 'med', { state: 'unknown', reason: 'refused', remedy: 'grant +x', evidence: [] }),
    result('A3', 'med', { state: 'fail', found: '<|y', wanted: 'z', evidence }),
    {
      ...result('A4', 'low', { state: 'fail', found: 'n', wanted: 'm', evidence }),
      expiredWaiver: 'the waiver of x ended',
    },
    result('A5', 'high', { state: 'not-applicable', reason: 'none there', evidence: [] }),
    result('A6', 'med', { state: 'unknown', reason: 'no', remedy: 'ask', evidence: [] }, true),
    {
      ...result('A7', 'high', { state: 'fail', found: 'lru', wanted: 'noeviction', evidence }),
      waiver: { owner: 'storage', expires: '2027-01-31', reason: 'OPS-88' },
    },
  ],
};
