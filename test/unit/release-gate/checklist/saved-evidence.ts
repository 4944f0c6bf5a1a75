/** The fixtures are a saved audit, run and test of correct code on one Sentinel cluster. */
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { gunzipSync } from 'node:zlib';
import {
  migrateTestReport,
  type StoredTestReport,
} from '../../../../src/chaos/store/migrate-test-report.ts';
import { judgeChecklist } from '../../../../src/release-gate/checklist/judge.ts';
import { readSavedAudits } from '../../../../src/release-gate/file/saved-audit.ts';
import { resultOfRun } from '../../../../src/chaos/result/of-run.ts';
import { resultOfTest } from '../../../../src/chaos/result/of-test.ts';
import type { CellReport, RunReport } from '../../../../src/chaos/model/run-report.ts';
import type { Waiver } from '../../../../src/locks/model/audit/waiver.ts';
import { evidenceOf } from '../../../helpers/checklist.ts';
import { pointIds, type PointId } from '../../../../src/locks/model/audit/point-ids.ts';

const pathOf = (name: string) =>
  fileURLToPath(new URL(`../../../fixtures/gate/${name}`, import.meta.url));
const read = (name: string): unknown =>
  JSON.parse(gunzipSync(readFileSync(pathOf(name))).toString());
const fileOf = (name: string, file = name, kinds: string[] = []) => ({
  name,
  file,
  kinds,
  isApplication: name !== 'wallet',
  isSource: () => file === name,
  faults: name === 'wallet' ? undefined : ['pause', 'lose-primary'],
});
export const original = {
  audits: await readSavedAudits(pathOf('audit.json')),
  runs: [read('run.json.gz') as RunReport],
  tests: [migrateTestReport(read('test.json.gz') as StoredTestReport)],
  changedFile: '',
  files: [['wallet'], ['payout-job']] as Parameters<typeof fileOf>[],
};
export type Saved = typeof original;

const dayMs = 86_400_000;
const at = original.audits[0]?.at ?? '';
export const target = original.audits[0]?.target;
export const daysLater = (days: number) => new Date(Date.parse(at) + days * dayMs).toISOString();
export const checks: Partial<Record<PointId, string[]>> = {
  isolation: ['R04'],
  failover: ['S02', 'S03'],
};
const answer = {
  who: 'Payments',
  when: '2026-01-01',
  expires: '2099-01-01',
  text: 'reviewed',
  link: undefined,
  satisfied: true,
};

/** Every point is signed, because a signature must not hide a gap either. */
export function judge(
  { audits, runs, tests, changedFile, files: folder }: Saved,
  waivers: readonly Waiver[] = [],
  listed = checks,
  fileChanges = {},
) {
  const points = new Map(
    pointIds.map((id) => [
      id,
      {
        checks: listed[id] ?? [],
        scenarios: [],
        maxAgeMs: 7 * dayMs,
        answer,
      },
    ]),
  );
  return judgeChecklist(
    { file: '', service: 'wallet', lock: { system: 'redis-sentinel', target }, points },
    evidenceOf({
      audits,
      waivers,
      results: [...runs.map((one) => resultOfRun(one)), ...tests.map(resultOfTest)],
      files: folder.map((one) => ({ ...fileOf(...one), ...fileChanges })),
      changeSince: (source) =>
        source && changedFile in source.files ? { known: true, text: 'changed' } : undefined,
      nowMs: Date.parse(daysLater(1)),
    }),
  );
}

export const pick = <T>(items: readonly T[], seed: number) => items[seed % items.length];
export const set = (part: object | undefined, changes: object) =>
  Object.assign(part ?? {}, changes);
export const reportOf = ({ runs, tests }: Saved, seed: number) => pick([...runs, ...tests], seed);
export const mainOf = ({ runs }: Saved, seed: number) =>
  pick(
    runs.flatMap(({ cells }) => cells.filter(({ main }) => main?.faults.length)),
    seed,
  )?.main;
export const setCells = ({ runs }: Saved, changes: Partial<CellReport>) =>
  runs.flatMap(({ cells }) => cells).map((cell) => set(cell, changes));
export const setTrials = ({ tests }: Saved, changes: object) =>
  tests.flatMap(({ trials }) => trials).map((trial) => set(trial, changes));
export const required = ['pause', 'lose-primary'];
export const elsewhere = 'redis+sentinel://other.example.com:26379/main';

// A result without a fingerprint is a risk of its own.
set(original.runs[0]?.sources?.['wallet'], { tree: 'digest' });
set(original.tests[0]?.origin?.source, { tree: 'digest' });
// The fixture is from a release without real pauses.
export const storedLimits = original.tests[0]?.progress.limitedFaults ?? [];
set(original.tests[0]?.progress, { limitedFaults: [] });
