/** A report with injection payloads, for testing renderers. */
import type { RunReport } from '../../src/chaos/model/run-report.ts';

/** An injection payload that could come from a server, worker or scenario. */
export const hostileText = `<script>alert(1)</script>&"'\u001b[31m | \u0000 ]]>`;
const hostile = hostileText;

/** A failed run with the payload in its free-text fields. */
export const hostileReport: RunReport = {
  schemaVersion: 1,
  runId: 'r1',
  tool: '0.1.0',
  startedAt: '2026-02-01T00:00:00.000Z',
  tookMs: 5100,
  seed: '7',
  planHash: 'ab',
  outcome: 'failed',
  exitCode: 1,
  undoFailed: false,
  notApplicable: [
    {
      scenario: '<script>alert(2)</script>',
      title: 'x',
      column: 'etcd',
      reason: '\u001b[31m<img src=x>|\n# no',
    },
  ],
  cells: [
    {
      scenario: 's',
      title: hostile,
      column: 'redis',
      protocol: 'redis-fenced',
      target: 'redis://127.0.0.1:1',
      round: 1,
      outcome: 'failed',
      problems: [hostile],
      main: {
        arm: 'main',
        folder: '.',
        tookMs: 5000,
        steps: [{ id: 's', line: 1, text: hostile, status: 'failed', note: hostile }],
        faults: [
          {
            id: 'A-pause',
            fault: 'pause',
            target: 'A',
            beganAtMs: 1,
            endedAtMs: 2,
            proven: false,
            evidence: [{ source: '/proc', fact: hostile, proves: 'stopped', holds: false }],
          },
        ],
        invariants: [
          {
            invariant: 'no-stale-write-accepted',
            verdict: 'violated',
            expected: 'held',
            reportOnly: false,
            exercised: 1,
            note: hostile,
            witness: [3, 9],
            witnessLines: ['1.00 s  B writes', hostile],
          },
        ],
        events: [{ kind: 'note', worker: '', text: 'A acquires', reply: hostile, position: 0 }],
        problems: [hostile],
        schedulerLagMs: 3,
      },
      controls: [{ mutate: 'resource-accepts-any', result: 'stayed-green', note: hostile }],
    },
  ],
};
