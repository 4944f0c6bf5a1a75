/** ZooKeeper limits a session to 20 ticks by default, which are 10 s in the lab. `run` gets its full lease. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { globSync } from 'tinyglobby';
import { expect, test } from 'vitest';
import { parseDocument } from 'yaml';
import { fencepost } from '../../helpers/fencepost.ts';

test('a pause outlasts a session of more than 20 ticks', async ({ onTestFinished }) => {
  const folder = mkdtempSync(join(tmpdir(), 'fencepost-long-lease-'));
  onTestFinished(() => {
    rmSync(folder, { recursive: true });
  });
  const scenario = parseDocument(readFileSync('scenarios/paused-holder-resumes.yaml', 'utf8'));
  scenario.setIn(['lock', 'lease'], '11s');
  scenario.set('limits', { run: '60s', fault: '40s' });
  const file = join(folder, 'long-lease.yaml');
  writeFileSync(file, scenario.toString());

  const { code, stdout } = await fencepost(
    ['run', file, '--lab', '--matrix', 'zookeeper', '--out', folder],
    { XDG_STATE_HOME: folder },
  );
  expect(code, stdout).toBe(0);
  const [history = ''] = globSync('**/history.jsonl', { cwd: folder, absolute: true });
  expect(readFileSync(history, 'utf8')).toContain('"grantedTtlMs":11000');
});
