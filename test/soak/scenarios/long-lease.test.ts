/** A file whose limits fit the 10 s lease of a plain lab ZooKeeper passes with its full lease. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { globSync } from 'tinyglobby';
import { expect, test } from 'vitest';
import { parseDocument } from 'yaml';
import { fencepost } from '../../helpers/fencepost.ts';

test('a pause outlasts a lease that is longer than its limits, wait and lifetime', async ({
  onTestFinished,
}) => {
  const folder = mkdtempSync(join(tmpdir(), 'fencepost-long-lease-'));
  onTestFinished(() => {
    rmSync(folder, { recursive: true });
  });
  const scenario = parseDocument(readFileSync('scenarios/paused-holder-resumes.yaml', 'utf8'));
  scenario.setIn(['lock', 'lease'], '30s');
  scenario.set('limits', { run: '25s', fault: '20s' });
  const file = join(folder, 'long-lease.yaml');
  const text = scenario
    .toString()
    .replace('- pause: A', '- pause: { worker: A, lifetime: 18s }')
    .replace(/(lock: absent, within:) [^,}]+/, '$1 15s');
  expect(text).toMatch(/lifetime: 18s[^]*within: 15s/);
  writeFileSync(file, text);

  const { code, stdout } = await fencepost(
    ['run', file, '--lab', '--matrix', 'zookeeper', '--out', folder],
    { XDG_STATE_HOME: folder },
  );
  expect(code, stdout).toBe(0);
  const [history = ''] = globSync('**/history.jsonl', { cwd: folder, absolute: true });
  expect(readFileSync(history, 'utf8')).toContain('"grantedTtlMs":30000');
});
