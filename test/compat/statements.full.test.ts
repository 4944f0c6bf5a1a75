/** Scenarios with the user's statements keep their cells and plans. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { Workspace } from './workspace.ts';

const workspace = new Workspace(['statements']);
afterAll(() => workspace.close());

interface Cells {
  readonly cells: readonly { readonly scenario: string; readonly outcome: string }[];
}

test('a scenario with every key of 0.5.0 has cells for its faults', async () => {
  const { cells } = await workspace.json<Cells>(
    'run places.yaml --seed 1 --matrix redis,redis-sentinel,redis-cluster,etcd,none --lab --dry-run',
  );
  expect(cells.map(({ scenario }) => scenario)).toEqual(
    expect.arrayContaining([
      'wallet.change-leader',
      'wallet.crash-4',
      'wallet.crash-primary-4-commit-1',
      'wallet.lose-primary-1b-2',
    ]),
  );
});

test('a plan in which the loss of a replica had no takeover runs with one', async () => {
  const replay = (file: string) => workspace.run(`run --plan ${file} --lab --dry-run -o json`);
  const { code, stdout, stderr } = await replay('replica-plan.json');
  expect(code, stderr).toBe(0);
  expect(stderr).toContain('under a new hash');
  const { seed, cells } = JSON.parse(stdout) as { seed: string; cells: { yaml: string[] }[] };
  expect(seed).toBe('1');
  expect(cells.at(-1)?.yaml.join()).toMatch(/A: acquire.*pause.*lose-replica.*B: .*resume/);

  // A plan of this version must still match its hash.
  const plan = JSON.parse(
    readFileSync(join(workspace.folder, 'replica-plan.json'), 'utf8'),
  ) as object;
  writeFileSync(
    join(workspace.folder, 'edited.json'),
    JSON.stringify({ ...plan, stepsRevision: 2 }),
  );
  expect((await replay('edited.json')).code).toBe(2);
});

test('the same cells fail as in 0.5.0', async () => {
  const { cells } = await workspace.json<Cells>('run wallet.yaml --lab', 1);
  expect(
    cells.filter(({ outcome }) => outcome !== 'passed').map(({ scenario }) => scenario),
  ).toEqual([
    'wallet.lose-primary-1-2',
    'wallet.lose-primary-2-2',
    'wallet.lose-primary-2-end',
    'wallet.lose-primary',
  ]);
});

test('a saved shard runs again', async () => {
  expect(await workspace.json('run --plan shard-plan.json --lab')).toMatchObject({
    outcome: 'passed',
    planHash: 'f05f73fdc1ca9aa83680586aa2fee425f441ee5146d9a7c0e5bdc5034fc4891f',
  });
});
