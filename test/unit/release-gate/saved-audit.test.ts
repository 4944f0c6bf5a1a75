/** How the checklist reads a saved check that saw no lock. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { readSavedAudits } from '../../../src/release-gate/file/saved-audit.ts';

test.each([
  ['unknown', 'live', 'unknown'],
  ['not-applicable', 'live', 'unknown'],
  ['unknown', 'compose', 'not-applicable'],
])('a check saved as %s on %s servers is %s', async (state, place, expected) => {
  const folder = await mkdtemp(join(tmpdir(), 'saved-audit-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const file = join(folder, 'audit.json');
  const head = { schemaVersion: 1, target: 'redis://h:6379', at: '2026-12-02T02:54:10Z' };
  const checks = [{ id: 'R01', severity: 'high', state, sawNoLock: true }];
  await writeFile(file, JSON.stringify({ ...head, failOn: 'med', deployment: { place }, checks }));
  expect(await readSavedAudits(file)).toMatchObject([{ checks: [{ state: expected }] }]);
});
