/** The checklist credits a test only for the code that it ran. */
import { execFileSync } from 'node:child_process';
import { appendFileSync, copyFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { stringify } from 'yaml';
import { inShell } from '../../helpers/fencepost.ts';
import { fixture, mailer, scratchFolder } from '../../helpers/app-harness.ts';

it('is stale once the application file or any tracked code has changed', async () => {
  const folder = scratchFolder();
  const git = (...args: string[]) =>
    execFileSync('git', ['-c', 'user.name=test', '-c', 'user.email=test@example.com', ...args], {
      cwd: folder,
    });
  for (const file of ['mailer.js', 'clients.js']) copyFileSync(fixture(file), join(folder, file));
  const files = {
    'package.json': '{ "type": "module" }',
    'fencepost.app.yaml': stringify(mailer('', { app: { command: ['node', 'mailer.js'] } })),
    'fencepost.checklist.yaml': 'version: 1\nservice: mail\npoints: { fence-checked: {} }\n',
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  git('init', '--quiet');
  git('add', '.');
  git('commit', '--quiet', '--message', 'First');
  const run = (command: string) =>
    inShell(`cd '${folder}' && ${command}`, { XDG_STATE_HOME: scratchFolder() });
  const stateAfterChanging = async (name: string) => {
    appendFileSync(join(folder, name), '\n');
    const { stdout } = await run('fencepost checklist -o json');
    git('checkout', '--quiet', '.');
    const { points } = JSON.parse(stdout) as {
      points: { id: string; sources: { state: string }[] }[];
    };
    return points.find(({ id }) => id === 'fence-checked')?.sources[0]?.state;
  };
  expect((await run('fencepost test --lab')).code).toBe(0);
  expect(await stateAfterChanging('fencepost.checklist.yaml')).toBe('ok');
  expect(await stateAfterChanging('fencepost.app.yaml')).toBe('stale');
  expect(await stateAfterChanging('clients.js')).toBe('stale');
});
