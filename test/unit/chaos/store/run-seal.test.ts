import { mkdtempSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { readRun, readRuns, writeRunFile } from '../../../../src/chaos/store/run-folder.ts';
import { sealRun } from '../../../../src/chaos/store/run-seal.ts';
import { EvidenceLost } from '../../../../src/base/domain/errors.ts';
import type { RunReport } from '../../../../src/chaos/model/run-report.ts';
import { hostileReport } from '../../../helpers/hostile-report.ts';

let out: string;
let folder: string;
const inRun = (path: string): string => join(folder, path);

/** All executions in the test report. */
const executions = hostileReport.cells.flatMap(({ main, controls }) =>
  [main, ...controls.map(({ arm: execution }) => execution)].flatMap((execution) =>
    execution === undefined ? [] : [execution],
  ),
);
const files = [
  'plan.json',
  ...executions.flatMap(({ folder: execution }) => [
    `${execution}/history.jsonl`,
    `${execution}/faults.jsonl`,
  ]),
];

function store(report: RunReport): void {
  writeFileSync(inRun('run.json'), JSON.stringify(report));
}

beforeEach(() => {
  out = mkdtempSync(join(tmpdir(), 'fencepost-seal-'));
  folder = join(out, 'r1');
  mkdirSync(folder);
  for (const path of files) writeRunFile(folder, path, `what was in ${path}\n`);
  store(sealRun(folder, hostileReport));
});
afterEach(() => {
  rmSync(out, { recursive: true });
});

function refusal(): unknown {
  try {
    return readRun('r1', out);
  } catch (error) {
    return error;
  }
}

describe('a saved run', () => {
  test('is readable while its files are unchanged', () => {
    expect(readRun('r1', out)).toMatchObject({
      report: { seal: { files: files.map((path) => ({ path })) } },
    });
    expect(readRuns(out)).toHaveLength(1);
  });

  describe.each(files)('is rejected when its %s', (path) => {
    const cases: Readonly<Record<string, () => void>> = {
      'is missing': () => {
        rmSync(inRun(path));
      },
      'was cut': () => {
        writeFileSync(inRun(path), readFileSync(inRun(path)).subarray(0, -3));
      },
      'was changed without a change in length': () => {
        const text = readFileSync(inRun(path), 'utf8');
        writeFileSync(inRun(path), text.replace('what', 'that'));
      },
    };
    test.each(Object.keys(cases))('%s: exits 3 and names the file', (how) => {
      cases[how]?.();
      const error = refusal();
      expect(error).toBeInstanceOf(EvidenceLost);
      expect(error).toMatchObject({
        code: 'run-changed',
        exitCode: 3,
        message: expect.stringContaining(inRun(path)) as string,
      });
      expect(() => readRuns(out)).toThrow(EvidenceLost);
    });
  });

  test('is rejected if its report was modified or has no digests', () => {
    const sealed = sealRun(folder, hostileReport);
    const { seal } = sealed;
    for (const changed of [
      { ...sealed, outcome: 'passed', exitCode: 0 } as const,
      { ...sealed, seal: { files: [], report: seal?.report ?? '' } },
      hostileReport,
    ]) {
      store(changed);
      expect(refusal()).toMatchObject({ code: 'run-changed', exitCode: 3 });
    }
  });
});
