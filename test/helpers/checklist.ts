/** Evaluates checklists without the command line. */
import type { SavedEvidence } from '../../src/release-gate/checklist/evidence.ts';
import { judgeChecklist } from '../../src/release-gate/checklist/judge.ts';
import { identifySystem } from '../../src/release-gate/commands/checklist/saved-runs.ts';
import type { Waiver } from '../../src/locks/model/audit/waiver.ts';
import type { PointId } from '../../src/locks/model/audit/point-ids.ts';

export function evidenceOf(given: Partial<SavedEvidence>): SavedEvidence {
  return {
    audits: [],
    results: [],
    files: [],
    waivers: [],
    identify: identifySystem,
    changeSince: () => undefined,
    nowMs: Date.now(),
    ...given,
  };
}

export function waiverFor({ id, scope }: Pick<Waiver, 'id' | 'scope'>): Waiver {
  return { id, scope, owner: 'Storage', reason: 'see OPS-88', expires: '2099-01-01', place: '' };
}

/** What the saved tests and statements say about a point that lists nothing. */
export function codeSources(id: PointId, evidence: Partial<SavedEvidence>) {
  const points = new Map([
    [id, { checks: [], scenarios: [], maxAgeMs: 3_600_000, answer: undefined }],
  ]);
  return judgeChecklist({ file: '', service: '', points }, evidenceOf(evidence))
    .points.flatMap(({ sources }) => sources)
    .filter(({ source }) => /^(?:test|statements) /.test(source));
}
