import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { SourceChanges } from '../../../src/chaos/store/source-changes.ts';
import { testedSource } from '../../../src/chaos/store/tested-source.ts';
import { parseChecklist } from '../../../src/cli/config/checklist-schema.ts';

function testedProject(hasGit: boolean) {
  const root = mkdtempSync(join(tmpdir(), 'fencepost-project-'));
  onTestFinished(() => {
    rmSync(root, { recursive: true });
  });
  const write = (name: string, text = 'new') => {
    mkdirSync(dirname(join(root, name)), { recursive: true });
    writeFileSync(join(root, name), text);
  };
  const git = (...args: string[]) => execFileSync('git', args, { cwd: root, stdio: 'ignore' });
  for (const name of ['pay/app.yaml', 'pay/lib/pay.js', 'shared/lock.js']) write(name, 'old');
  if (hasGit) git('init');
  const source = testedSource(
    join(root, 'pay/app.yaml'),
    [],
    join(root, 'pay/results/20261210-120000-abcd'),
  );
  if (hasGit) git('add', '.');
  const change = (code?: object) => {
    const text = JSON.stringify({ version: 1, service: 'pay', code, points: {} });
    const checklist = parseChecklist(text, join(root, 'pay/checklist.yaml'), [], 0);
    return new SourceChanges(join(root, 'pay/results'), checklist.code).since(source)?.text;
  };
  return { root, write, change };
}

test.each([true, false])('only code makes a result stale (with Git: %s)', (hasGit) => {
  const { root, write, change } = testedProject(hasGit);
  for (const name of ['README.md', 'logo.png', 'fencepost.waivers.yaml', 'app.log'])
    write(`pay/${name}`);
  write('pay/saved.json', '{\n  "schemaVersion": 1,\n  "target": ""\n}');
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

test('a checklist narrows the files, but not to a path that does not exist', () => {
  const { write, change } = testedProject(true);
  const code = { include: ['.', '../shared'], exclude: ['*.test.js'] };
  write('payroll/job.js');
  write('pay/lib/pay.test.js');
  expect(change()).toBeDefined();
  expect(change(code)).toBeUndefined();
  write('shared/lock.js');
  expect(change(code)).toContain('shared/lock.js');
  expect(() => change({ include: ['../shard'] })).toThrow(
    expect.objectContaining({ code: 'bad-checklist' }),
  );
});
