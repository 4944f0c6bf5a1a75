/** The application files, trial IDs and run folders of commit 869c5a2f keep working. */
import { readFileSync } from 'node:fs';
import { afterAll, expect, test } from 'vitest';
import { expectJson } from './baseline.ts';
import { Workspace } from './workspace.ts';

const workspace = new Workspace(['application']);
afterAll(() => workspace.close());

test.each([
  ['test-run-folder', 'runs/violated'],
  ['test-shards', 'runs/shards'],
])('%s: report %s', async (name, folder) => {
  expectJson(name, await workspace.run(`report ${folder} -o json`), 0, /^(?!\.seal)/);
});

test.each(['table', 'md', 'html', 'junit'])('a saved violation is shown as %s', async (format) => {
  const { code, stdout } = await workspace.run(`report runs/violated -o ${format}`);
  expect(code).toBe(0);
  expect(stdout).toMatch(/was paused before/);
});

test('the faults have the same trials', async () => {
  const result = await workspace.run(
    'test --lab --list --fault pause,crash,lose-reply,cut -o json',
  );
  expectJson('test-list', result, 0, /^\.(?:planned|points|invariants|faults|outcome|lock\.names)/);
});

test('the replay command of a saved violation reproduces it', async () => {
  const saved = readFileSync(`${workspace.folder}/runs/violated/run.json`, 'utf8');
  const [finding] = (JSON.parse(saved) as { findings: { replay: string }[] }).findings;
  const command = finding?.replay.replace(/^fencepost /, '') ?? '';
  const values = /\.(?:id|outcome|invariant|confirmed|trial|takeover|delivered|expiry|fault)$/;
  expectJson('test-replay', await workspace.run(`${command} -o json`), 1, values);
});
