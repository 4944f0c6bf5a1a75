import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { readSavedAudits } from '../../../../src/cli/config/saved-audit.ts';

test('a waiver in a saved audit ends on its expiry date', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'fencepost-audit-'));
  onTestFinished(() => {
    rmSync(folder, { recursive: true });
  });
  const checks = [
    ['fail', '2099-01-01'],
    ['fail', '2020-01-01'],
    ['unknown', '2020-01-01'],
  ].map(([was, expires]) => ({
    id: 'R09',
    severity: 'high',
    state: 'waived',
    was,
    waiver: { owner: 'Team', reason: 'planned', expires },
  }));
  const head = { schemaVersion: 1, target: 'redis://h:1', at: '2019-12-31T00:00:00Z' };
  writeFileSync(join(folder, 'audit.json'), JSON.stringify({ ...head, failOn: 'med', checks }));
  const [audit] = await readSavedAudits(join(folder, 'audit.json'));
  expect(audit?.checks.map(({ state }) => state)).toEqual(['waived', 'fail', 'unknown']);
});
