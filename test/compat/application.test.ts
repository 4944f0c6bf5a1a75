/** The application files, trial IDs and run folders of 0.2.0, 0.3.0 and 0.6.0 to 0.9.0 keep working. */
import { readFileSync, symlinkSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { afterAll, expect, test } from 'vitest';
import { expectJson, expectLines, flatten } from './baseline.ts';
import { Workspace } from './workspace.ts';

const workspace = new Workspace(['application']);
afterAll(() => workspace.close());
symlinkSync(
  fileURLToPath(new URL('../../node_modules', import.meta.url)),
  `${workspace.folder}/node_modules`,
);

interface SavedRun {
  readonly runId: string;
  readonly trials: readonly { readonly id: string; readonly record: string }[];
  readonly findings: readonly { readonly replay: string }[];
}

function readJson(path: string): unknown {
  return JSON.parse(readFileSync(`${workspace.folder}/${path}`, 'utf8'));
}

test.each([
  ['test-run-folder', 'runs/violated', 0],
  ['test-shards', 'runs/shards', 0],
  ['shop-run-folder', 'runs/shop', 0],
  ['tolerated-shards', 'runs/tolerated', 1],
])('%s: report %s', async (name, folder, code) => {
  expectJson(name, await workspace.run(`report ${folder} -o json`), code, /^(?!\.seal)/);
});

test.each([
  ['worker-run-folder', 'runs/worker/run', 0],
  ['confirmed-run-folder', 'runs/confirmed', 0],
  ['renewal-run-folder', 'runs/renewal', 0],
  ['worker-shards', 'runs/worker-shards', 3],
])('%s: report %s keeps its outcome', async (name, folder, code) => {
  const values = /\.(?:outcome|exitCode|code|verdict|faults\[\])$/;
  expectJson(name, await workspace.run(`report ${folder} -o json`), code, values);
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
  const [finding] = (readJson('runs/violated/run.json') as SavedRun).findings;
  const command = finding?.replay.replace(/^fencepost /, '') ?? '';
  const values = /\.(?:id|outcome|invariant|confirmed|trial|takeover|delivered|expiry|fault)$/;
  expectJson('test-replay', await workspace.run(`${command} -o json`), 1, values);
});

test('the trial IDs of a saved run are accepted, and give records with the same fields', async () => {
  const ids = (readJson('runs/shop/run.json') as SavedRun).trials.map(({ id }) => id);
  const result = await workspace.run(`test shop/shop.yaml --lab --only ${ids.join()} -o json`);
  const values =
    /^\.(?:planned|faults|outcome)|^\.(?:trials|findings)\[\]\.(?:id|outcome|invariant)$/;
  expectJson('shop-replay', result, 1, values);
  const { runId, trials } = JSON.parse(result.stdout) as SavedRun;
  const records = trials.map(({ record }) => readJson(`fencepost-runs/${runId}/${record}`));
  expectLines('trial-record', flatten(records, '', /\.(?:schemaVersion|role|type|verdict)$/));
});

test('renewal-replay: a lease that must be renewed gives the saved violation', async () => {
  const [finding] = (readJson('runs/renewal/run.json') as SavedRun).findings;
  const command = finding?.replay.replace(/^fencepost /, '') ?? '';
  const values = /\.(?:id|outcome|invariant|verdict|fault|cause\.code|lock\.leaseMs)$/;
  expectJson('renewal-replay', await workspace.run(`${command} -o json`), 1, values);
});

test('a tolerated violation does not fail the test', async () => {
  const result = await workspace.run('test tolerated.yaml --lab --only error:lock:700b5a -o json');
  expectJson('tolerated', result, 0, /^\.(?:planned|outcome)|\.(?:invariant|verdict)$/);
});

test('the other keys of an application file are valid', async () => {
  const result = await workspace.run('test shop/other-keys.yaml --dry-run -o json');
  expectJson('other-keys', result, 0, /^\.(?:kind|name|faults|invariants)/);
});

test('a saved test is evidence for a checklist', async () => {
  const result = await workspace.run('checklist shop/checklist.yaml --runs runs/shop -o json');
  expectJson('shop-checklist', result, 3, /\.(?:id|state|verdict)$/);
});
