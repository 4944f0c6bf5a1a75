/** Saved tests of one program, described by their faults. */
import { withServices } from '../../../../../src/release-gate/checklist/evidence.ts';
import {
  subjectsOf,
  stepsOf,
} from '../../../../../src/release-gate/commands/checklist/collect-plan.ts';
import type { ChecklistOptions } from '../../../../../src/release-gate/commands/checklist/options.ts';
import { parseChecklist } from '../../../../../src/release-gate/file/checklist-schema.ts';
import { traitsOf } from '../../../../../src/chaos/fault-table/table.ts';
import type { Case, ChaosResult } from '../../../../../src/chaos/result/result.ts';
import { evidenceOf } from '../../../../helpers/checklist.ts';

export const nowMs = Date.parse('2026-12-10T12:00:00Z');
const kind = 'redis-sentinel';
export const serversAt = (host: string) =>
  ({ kind, place: 'live', target: `redis+sentinel://${host}:26379/main`, versions: [] }) as const;
export const staging = serversAt('staging.example.com');
export const checklist = parseChecklist(
  JSON.stringify({
    version: 1,
    service: 'pay',
    lock: { system: kind, target: staging.target },
    points: {},
  }),
  'checklist.yaml',
  [],
  nowMs,
);
export const verdict = {
  invariant: 'paid-once',
  isDeclared: true,
  verdict: 'held',
  expected: 'held',
} as const;
export const source = { paths: ['pay.yaml'], files: {}, tree: 'current' };

export const violated = { verdicts: [{ ...verdict, verdict: 'violated' }] } as const;
export const unproven = { problems: ['not proven'] };
export const interrupted = { endedAs: 'interrupted', isPartial: true } as const;
export const changed = { source: { ...source, tree: 'earlier' } };
export const sample = { servers: staging, isSample: true };

export type Run = Readonly<Record<string, Partial<Case>>>;
export const explored: Run = { pause: {}, 'lose-primary': {} };
export const sampled: Run = { 'lose-primary': sample, partition: sample };

/** @param runs oldest first */
export function saved(runs: readonly Run[]) {
  const results = runs.map((run, at): ChaosResult => {
    const startedAt = new Date(nowMs - 1000 + at).toISOString();
    const cases = Object.entries(run).map(([fault, own]): Case => ({
      subject: 'pay',
      title: '',
      code: 'program',
      source,
      servers: { kind, place: 'lab', versions: [] },
      fault,
      circumstances: traitsOf(fault).standsFor,
      verdicts: [verdict],
      problems: [],
      isPartial: false,
      keyTrial: `${fault}:db:1`,
      ...own,
    }));
    const omissions = ['lose-vote', 'change-leader'].map((name) => ({
      name,
      reason: '',
      isRequested: false,
    }));
    return {
      runId: `${at}`,
      startedAt,
      lastStartedAt: startedAt,
      cases,
      omissions,
      problems: [],
      notChecked: [],
      cleanup: 'done',
    };
  });
  return evidenceOf({
    results,
    nowMs,
    files: [
      {
        name: 'pay',
        file: 'pay.yaml',
        isApplication: true,
        kinds: [],
        faults: ['pause'],
        isSource: ({ paths }) => paths.includes('pay.yaml'),
      },
    ],
    changeSince: (tested) =>
      tested === undefined || tested.tree === 'current'
        ? undefined
        : { known: true, text: 'changed' },
  });
}

export function nextStep(
  runs: readonly Run[],
  servers = staging,
  more: Partial<ChecklistOptions> = {},
) {
  const options = {
    isolation: true,
    runs: '',
    output: '',
    connectTimeout: 1,
    timeout: 1,
    allow: ['lose-primary', 'partition'],
    ...more,
  };
  const collection = {
    checklist,
    servers,
    options,
    evidence: withServices(checklist, saved(runs)),
  };
  const [step] = subjectsOf(collection).flatMap((subject) => [...stepsOf(subject, collection)]);
  return step && `${step.isInLab ? 'lab' : 'cluster'} ${(step.faults ?? step.trials ?? []).join()}`;
}
