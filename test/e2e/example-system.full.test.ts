/** A lock system that is defined outside src/ works through the built command line. */
import { spawnSync } from 'node:child_process';
import {
  chmodSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'rolldown';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { loadFeature } from '../../src/base/domain/feature.ts';
import { files } from '../programs/example-system/system.ts';

const root = mkdtempSync(join(tmpdir(), 'fencepost-example-'));
const program = join(root, 'main.mjs');
let folder: string;

/** Node 20 cannot run TypeScript, so the example is compiled and linked against dist/. */
beforeAll(async () => {
  const resolveId = (id: string) => {
    const name = /src\/(main\/main|systems\/registry)\.ts$/.exec(id)?.[1];
    if (name === undefined) return null;
    return { id: new URL(`../../dist/${name}.js`, import.meta.url).href, external: true };
  };
  await build({
    input: fileURLToPath(new URL('../programs/example-system/main.ts', import.meta.url)),
    platform: 'node',
    plugins: [{ name: 'link-to-dist', resolveId }],
    output: { dir: root, entryFileNames: '[name].mjs', chunkFileNames: '[name].mjs' },
  });
});

beforeEach(() => {
  folder = mkdtempSync(join(root, 'locks-'));
  for (const file of ['order:1@aaa', 'report@bbb']) writeFileSync(join(folder, file), '');
});

afterAll(() => {
  rmSync(root, { recursive: true });
});

function fencepost(...args: readonly string[]) {
  return spawnSync(process.execPath, [program, ...args, '--target', `files://localhost${folder}`], {
    encoding: 'utf8',
    env: { ...process.env, XDG_STATE_HOME: `${folder}-state` },
  });
}

function json(code: number, ...args: readonly string[]): unknown {
  const { status, stdout, stderr } = fencepost(...args, '-o', 'json');
  expect(status, stdout + stderr).toBe(code);
  return JSON.parse(stdout);
}

const release = ['release', 'order:1', '--expect', 'f1.aaa', '--execute', '--confirm', 'order:1'];
const overrides = ['no-renewal', 'owner-connection'].map(
  (guard) => `--override=${guard}=the owner was stopped`,
);
const remaining = (): string[] => readdirSync(folder).sort();

test('ls and show report its locks', () => {
  const lock = { name: 'order:1', state: 'no-ttl', expectGrant: 'f1.aaa' };
  expect(json(0, 'ls')).toHaveProperty('locks.length', 2);
  expect(json(0, 'ls', 'order:*')).toMatchObject({ locks: [lock] });
  expect(json(0, 'show', 'order:1')).toMatchObject(lock);
});

test('release applies the guards, and deletes only the named grant', () => {
  expect(json(5, ...release)).toMatchObject({ outcome: 'refused' });
  expect(json(0, ...release, ...overrides)).toMatchObject({ outcome: 'released' });
  expect(remaining()).toEqual(['report@bbb']);
});

test('release refuses a grant that changed hands', () => {
  renameSync(join(folder, 'order:1@aaa'), join(folder, 'order:1@ccc'));
  expect(fencepost(...release, ...overrides).status).toBe(6);
  expect(remaining()).toEqual(['order:1@ccc', 'report@bbb']);
});

test('audit runs its check and the common checks', () => {
  expect(json(0, 'audit', '--check', 'F01')).toMatchObject({ checks: [{ state: 'pass' }] });
  chmodSync(folder, 0o777);
  expect(json(1, 'audit')).toMatchObject({
    checks: [
      { id: 'F01', state: 'fail', found: 'mode 777' },
      { id: 'X01', state: 'unknown' },
      { id: 'X02', state: 'pass' },
      { id: 'X03', state: 'fail' },
    ],
  });
});

test('checklist init lists its check', () => {
  const file = join(root, 'checklist.yaml');
  expect(fencepost('checklist', 'init', file, '--service', 'a', '--for', 'files').status).toBe(0);
  expect(readFileSync(file, 'utf8')).toContain('checks: [F01]');
});

test('an unsupported feature is reported with a reason', async () => {
  await expect(loadFeature(files.chaos, 'run scenarios')).rejects.toMatchObject({
    code: 'target-not-supported',
  });
  expect(fencepost('watch', '--for', '100ms').stderr).toContain('the folder is not watched');
  const { status, stderr } = fencepost('run', 'paused-holder-resumes', '--dry-run');
  expect(status).toBe(2);
  expect(stderr).toContain('lock files have no server');
});
