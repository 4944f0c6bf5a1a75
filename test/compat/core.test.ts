/** The run folder and the plan that `run core` of 0.9.0 wrote keep working. */
import { afterAll, expect, test } from 'vitest';
import { expectJson } from './baseline.ts';
import { Workspace } from './workspace.ts';

const workspace = new Workspace(['core']);
afterAll(() => workspace.close());

const results = /\.(?:scenario|fault|invariant|kind|outcome|verdict|exitCode)$/;

test.each([
  ['core-folder', 'report runs/core', 0, results],
  ['core-history', 'check runs/core/paused-holder-resumes-redis/history.jsonl', 0, results],
  ['core-plan', 'run --plan runs/core/plan.json --lab --dry-run', 0, /\.(?:hash|seed|scenario)$/],
  ['core-scenarios', 'run core --lab --matrix redis,etcd --dry-run', 0, /\.scenario$/],
])('%s: %s', async (name, command, code, values) => {
  expectJson(name, await workspace.run(`${command} -o json`), code, values);
});

test.each(['table', 'md', 'html', 'junit'])('a saved core run is shown as %s', async (format) => {
  const { code, stdout } = await workspace.run(`report runs/core -o ${format}`);
  expect(code).toBe(0);
  expect(stdout).toContain('no-stale-write-accepted');
});
