/** A program that is configured by file. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, it } from 'vitest';
import {
  allSavedText,
  expectExit,
  fixture,
  scratchFolder,
  startTest,
} from '../../helpers/app-harness.ts';

interface Start {
  readonly name: string;
  readonly file: string;
  readonly dir: string;
  readonly redis: string;
  readonly ports: readonly number[];
}

function configured(...args: string[]) {
  const folder = scratchFolder();
  const [log, template] = [join(folder, 'log'), join(folder, 'config.json.tmpl')];
  writeFileSync(log, '');
  writeFileSync(
    template,
    `{ "name": "\${instance}", "redis": "\${lock.url}", "mail": "\${mail.url}", "dir": "\${dir}",
       "ports": [\${port}, \${port.api}, \${port.admin}], "again": \${port.api}, "own": "$\${HOME}",
       "password": "hunter2-in-file", "log": ${JSON.stringify(log)} }`,
  );
  const command = [process.execPath, fixture('configured.js'), '${files.config}'];
  const spec = {
    version: 1,
    name: 'configured',
    app: { command: [...command, ...args], files: { config: { template } } },
    lock: { system: 'redis' },
    dependencies: { mail: { type: 'http' } },
    setup: [{ command: [...command, 'add'] }],
    invariants: [{ 'at-most-once': { name: 'one-mail', on: 'mail', request: 'POST /send' } }],
  };
  const starts = () =>
    (readFileSync(log, 'utf8').match(/.+\n/g) ?? []).map((line) => JSON.parse(line) as Start);
  return { spec, template, starts };
}

it('gives each start its own files, folder and ports, and removes them', async () => {
  const { spec, template, starts } = configured();
  const { out, origin, lock } = await expectExit(0, spec, '--list');
  expect(lock.names).toEqual(['lock:order']);
  expect(origin?.source?.files).toHaveProperty([template]);
  const all = starts();
  expect(new Set(all.map(({ name }) => name))).toEqual(new Set(['setup', 'A', 'B']));
  expect(new Set(all.map(({ dir }) => dir)).size).toBe(all.length);
  for (const start of all) {
    expect(start).toMatchObject({ had: [], mode: 0o600, own: '${HOME}', again: start.ports[1] });
    expect(start.file).toMatch(/\/config\.json$/);
    expect(new Set(start.ports).size).toBe(3);
    expect(existsSync(dirname(start.dir))).toBe(false);
  }
  const saved = allSavedText(out);
  expect(saved).toContain('logging in with ***');
  expect(saved).not.toContain('hunter2');
});

it('removes the files after fencepost is killed', async () => {
  const { spec, starts } = configured('hang');
  const { child, ended } = startTest(spec, '--list');
  const wait = { timeout: 60_000 };
  const fileOfA = () => starts().find(({ name }) => name === 'A')?.file ?? '';
  await expect.poll(() => existsSync(fileOfA()), wait).toBe(true);
  child.kill('SIGKILL');
  await ended;
  await expect.poll(() => existsSync(dirname(dirname(fileOfA()))), wait).toBe(false);
});
