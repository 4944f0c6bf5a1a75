import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  appendFileSync,
  mkdirSync,
  mkdtempSync,
  rmSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { pathWords } from '../../../src/chaos/store/added-code.ts';
import { noteOwnFile } from '../../../src/chaos/store/own-files.ts';
import { makeRunFolder } from '../../../src/chaos/store/run-folder.ts';
import { saveOutputs } from '../../../src/chaos/store/program-outputs.ts';
import { RewrittenFiles } from '../../../src/chaos/store/rewritten-files.ts';
import { SourceChanges } from '../../../src/chaos/store/source-changes.ts';
import { testedSource } from '../../../src/chaos/store/tested-source.ts';
import { parseChecklist } from '../../../src/release-gate/file/checklist-schema.ts';

function testedProject(
  hasGit: boolean,
  files: Record<string, string> = {},
  command: string[] = [],
) {
  const parent = mkdtempSync(join(tmpdir(), 'fencepost-project-'));
  const root = join(parent, 'project');
  onTestFinished(() => {
    rmSync(parent, { recursive: true });
  });
  const write = (name: string, text = 'new') => {
    mkdirSync(dirname(join(root, name)), { recursive: true });
    writeFileSync(join(root, name), text);
  };
  const git = (...args: string[]) => execFileSync('git', args, { cwd: root, stdio: 'ignore' });
  for (const name of ['pay/app.yaml', 'pay/lib/pay.js', 'shared/lock.js']) write(name, 'old');
  for (const [name, text] of Object.entries(files)) write(name, text);
  if (hasGit) git('init');
  const runFolder = makeRunFolder(join(root, 'pay/results'), '20261210-120000-abcd');
  const start = () => testedSource(join(root, 'pay/app.yaml'), [], runFolder, pathWords(command));
  const source = start();
  if (hasGit) git('add', '.');
  const change = (code?: object, tested = source) => {
    const checklist = parseChecklist(checklistText(code), join(root, 'pay/checklist.yaml'), [], 0);
    return new SourceChanges(join(root, 'pay/results'), checklist.code).since(tested)?.text;
  };
  return { root, write, change, source, runFolder, start };
}

const checklistText = (code?: object) =>
  JSON.stringify({ version: 1, service: 'pay', code, points: {} });

test.each([true, false])('only code makes a result stale (with Git: %s)', (hasGit) => {
  const { root, write, change } = testedProject(hasGit);
  for (const name of [
    'README.md',
    'logo.png',
    'app.log',
    'app.log.1',
    'logs/monday.txt',
    'target/maven-status/files.lst',
  ])
    write(`pay/${name}`);
  expect(change()).toBeUndefined();
  for (const name of ['migrations/2.sql', 'audit-rules.json', 'lib/pay.js']) {
    write(`pay/${name}`);
    expect(change()).toContain(name);
    rmSync(join(root, 'pay', name));
  }
  expect(change()).toContain('lib/pay.js');
  write('pay/lib/pay.js', 'old');
  expect(change()).toBeUndefined();
});

test.each([
  ['pay/config.json', '{ "schemaVersion": 1, "service": "pay", "atomic": true }'],
  ['pay/banner.txt', 'fencepost: true'],
  ['deploy/checklist-worker.yaml', 'atomic: true'],
  ['pay/waivers.yaml', 'atomic: true'],
  ['pay/migrations/20240101-120000-abcd/up.sql', 'SELECT true'],
  ['pay/fencepost-runs/index.js', 'true'],
])('%s counts, although it resembles a file of fencepost', (name, text) => {
  const { write, change } = testedProject(true, { [name]: text });
  expect(change()).toBeUndefined();
  write(name, text.replace('true', 'false'));
  expect(change()).toContain(name);
});

test('a file is left out while it is as fencepost wrote or read it', () => {
  const { root, write, change, start } = testedProject(true);
  write('pay/saved', 'a report');
  noteOwnFile(join(root, 'pay/saved'));
  expect(change()).toBeUndefined();
  const later = start();
  write('pay/saved', 'the configuration');
  expect(change()).toContain('pay/saved');
  expect(change(undefined, later)).toContain('pay/saved');
  rmSync(join(root, 'pay/saved'));
  expect(change(undefined, later)).toBeUndefined();
});

test('a run folder is left out under any name, and so is that of an earlier release', () => {
  const { root, write, change } = testedProject(true);
  makeRunFolder(join(root, 'download'), 'latest');
  write('download/latest/junit.xml');
  write('fencepost-runs/20250101-120000-abcd/run.json', '{"runId":"20250101-120000-abcd"}');
  write('fencepost-runs/audit.json');
  expect(change()).toBeUndefined();
});

test('the state folder is left out by its place, and not by its name', () => {
  const { root, write, change } = testedProject(true);
  vi.stubEnv('XDG_STATE_HOME', join(root, 'state'));
  onTestFinished(() => {
    vi.unstubAllEnvs();
  });
  write('state/fencepost/forgotten.jsonl');
  expect(change()).toBeUndefined();
  write('pay/fencepost/labs/lock.js');
  expect(change()).toContain('labs/lock.js');
});

test.each([
  'pay/target/classes/log/Pay.class',
  'pay/node_modules/key/index.js',
  'pay/.venv/lib/key.py',
  'pay/.env',
])('%s counts, although Git ignores it', (name) => {
  const { write, change } = testedProject(true, { '.gitignore': `${name}\n`, [name]: 'old\0' });
  expect(change()).toBeUndefined();
  write(name, 'new\0');
  expect(change()).toContain(name);
});

test.each([
  ['../lib/pay.jar', ['java', '-cp', 'x.jar:../../lib/*', 'Pay']],
  ['../app/key.py', ['sh', '-c', 'python3 ../../app/main.py']],
  ['pay/job.md', ['run', '--script=job.md']],
])('%s counts for the command %j', (name, command) => {
  const { write, change } = testedProject(true, { [name]: 'old', '../app/main.py': '' }, command);
  expect(change()).toBeUndefined();
  write(name);
  expect(change()).toContain(name);
});

test('a symbolic link counts with its target', () => {
  const { root, write, change, start } = testedProject(true, { '../key/index.js': 'old' });
  const link = join(root, 'pay/key');
  symlinkSync('../../key', link);
  symlinkSync('..', join(root, 'pay/loop'));
  const source = start();
  expect(change(undefined, source)).toBeUndefined();
  write('../key/index.js');
  expect(change(undefined, source)).toContain('key/index.js');
  rmSync(link);
  symlinkSync('lib', link);
  expect(change(undefined, source)).toContain('pay/key');
});

test('what the program wrote does not count, but a build during the test does', () => {
  const { root, write, change, source, runFolder } = testedProject(true, {
    '.gitignore': 'var\ndist\n',
    'var/trace': 'one\n',
    'dist/pay.js': 'old',
  });
  appendFileSync(join(root, 'var/trace'), 'two\n');
  write('var/12345');
  write('dist/pay.js');
  appendFileSync(join(root, 'pay/lib/pay.js'), ' and new');
  saveOutputs(source, runFolder);
  write('var/trace', 'rotated');
  expect(change()).toMatch(/^dist\/pay.js and 1 more file /);
  write('dist/pay.js', 'old');
  write('pay/lib/pay.js', 'old');
  expect(change()).toBeUndefined();
});

test('a checklist adds and excludes files, but not a path that does not exist', () => {
  const code = { include: ['mail', '../../tools'], exclude: ['*.test.js', '../payroll'] };
  const added = ['pay/mail/paid.md', '../tools/key'];
  const { write, change } = testedProject(true, {
    ...Object.fromEntries(added.map((name) => [name, 'old'])),
    'pay/checklist.yaml': checklistText(code),
  });
  for (const name of ['payroll/job.js', 'pay/lib/pay.test.js', 'pay/mail/README.md']) write(name);
  expect(change()).toBeDefined();
  expect(change(code)).toBeUndefined();
  for (const name of [...added, 'shared/lock.js']) {
    write(name);
    expect(change(code)).toContain(name);
    write(name, 'old');
  }
  expect(() => change({ include: ['../shard'] })).toThrow(
    expect.objectContaining({ code: 'bad-checklist' }),
  );
});

test('a result of 0.7.0 is current unless there is a build that it did not record', () => {
  const { write, change, source } = testedProject(true);
  const blob = createHash('sha1').update('blob 3\0old').digest('hex');
  const manifest = JSON.stringify(
    ['pay/app.yaml', 'pay/lib/pay.js', 'shared/lock.js'].map((path) => [path, blob]),
  );
  const tree = createHash('sha256').update(manifest).digest('hex');
  write(`pay/results/20261201-120000-abcd/project-${tree.slice(0, 12)}.json`, manifest);
  const old = { paths: source.paths, files: source.files, tree };
  expect(change(undefined, old)).toBeUndefined();
  write('.git/info/exclude', 'target\n');
  write('target/pay.jar');
  expect(change(undefined, old)).toContain('target/pay.jar');
});

test.each([true, false])(
  'a file that a run created counts once it is edited (Git: %s)',
  (hasGit) => {
    const { root, write, change, source, runFolder } = testedProject(hasGit);
    write('pay/images/4f/lock');
    write('pay/lib/refund.js');
    saveOutputs(source, runFolder);
    expect(change()).toMatch(/lib\/refund.js has changed .* code.exclude/);
    rmSync(join(root, 'pay/lib/refund.js'));
    expect(change()).toBeUndefined();
    write('pay/images/4f/lock', 'edited');
    expect(change()).toContain('images/4f/lock');
  },
);

test('a file that changes in trial after trial is the state of the program, and an edited one is not', () => {
  const { root, write, change, source, runFolder } = testedProject(false, { 'pay/state': 'old' });
  const watch = new RewrittenFiles(join(root, 'pay/app.yaml'), source, runFolder);
  let seconds = Date.now() / 1000;
  const rewrite = (name: string) => {
    seconds += 1;
    write(name, String(seconds));
    utimesSync(join(root, name), seconds, seconds);
  };
  for (const name of ['pay/state', 'pay/lib/pay.js']) rewrite(name);
  watch.afterBaselines();
  for (let trial = 0; trial < 12; trial += 1) {
    rewrite('pay/state');
    if (trial < 3) rewrite('pay/lib/pay.js');
    watch.afterTrial();
  }
  expect(change()).toMatch(/^lib\/pay.js has changed/);
  write('pay/lib/pay.js', 'old');
  expect(change()).toBeUndefined();
  expect(new SourceChanges(dirname(runFolder)).coverageOf(source)?.leftOut).toEqual(['state']);
});

test.each([
  ['. ../../common/lock.sh', '../common/lock.sh'],
  ['. "$(dirname "$0")/../../common/lock.sh"', '../common/key.sh'],
  ["require('../../common/lock')", '../common/lock.js'],
  ["sys.path.append('../../common')", '../common/lock.py'],
])('a script with %s makes %s count', (line, name) => {
  const files = { 'pay/job.sh': line, '../common/lock.sh': '. ./key.sh', '../other/x.sh': '' };
  const { write, change, source, runFolder } = testedProject(true, { [name]: 'old', ...files }, [
    'job.sh',
  ]);
  write('../other/x.sh');
  expect(change()).toBeUndefined();
  write(name);
  expect(change()).toContain(name);
  const { outside } = new SourceChanges(dirname(runFolder)).coverageOf(source) ?? {};
  expect(outside?.join()).toContain('../common');
});
