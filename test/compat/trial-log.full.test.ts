/** A collection that 0.8.0 left unfinished can be started again. */
import { readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { afterAll, expect, test } from 'vitest';
import { fixtures, Workspace } from './workspace.ts';

const workspace = new Workspace(['unfinished']);
afterAll(() => workspace.close());
symlinkSync(
  fileURLToPath(new URL('../../node_modules', import.meta.url)),
  `${workspace.folder}/node_modules`,
);

test('the trials of an earlier version run again', async () => {
  for (const name of ['faulty.yaml', 'mailer.js', 'clients.js', 'package.json'])
    writeFileSync(`${workspace.folder}/${name}`, readFileSync(`${fixtures}/application/${name}`));
  const { code, stderr } = await workspace.run('checklist --collect --lab --runs runs');
  expect(code, stderr).toBe(1);
  const { trials } = JSON.parse(workspace.read('runs/latest/run.json')) as {
    trials: { savedBy?: object }[];
  };
  expect(trials).not.toEqual([]);
  expect(trials.filter(({ savedBy }) => savedBy)).toEqual([]);
});
