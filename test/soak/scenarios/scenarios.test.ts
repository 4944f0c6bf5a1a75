/**
 * Runs every built-in scenario 20 times. Each run must pass, with its controls failing as expected.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { z } from 'zod';
import { fencepost } from '../../helpers/fencepost.ts';
import { pythonWith } from '../../contract/locks/real-clients/python.ts';

const repeat = 20;

/** Scenarios whose behavior differs by column. The others run on one column only. */
const onEach: Readonly<Record<string, readonly string[]>> = {
  'paused-holder-resumes': ['redis', 'etcd', 'zookeeper'],
  'primary-lost-unreplicated': ['redis', 'redis-sentinel', 'redis-cluster'],
  'fence-lost-with-primary': ['redis', 'redis-sentinel', 'redis-cluster'],
  'fence-survives-primary': ['redis', 'redis-sentinel', 'redis-cluster'],
  'failover-clean': ['redis-sentinel', 'redis-cluster'],
  'leader-changed': ['etcd', 'zookeeper'],
  'quorum-lost': ['etcd', 'zookeeper'],
};

const list = z.object({
  scenarios: z.array(z.object({ name: z.string(), lab: z.array(z.string()) })),
});
const report = z.object({
  cells: z.array(
    z.object({ scenario: z.string(), outcome: z.string(), problems: z.array(z.string()) }),
  ),
});

const listed = await fencepost(['run', '--list', '-o', 'json']);
const columns = new Map<string, string[]>();
for (const { name, lab } of list.parse(JSON.parse(listed.stdout)).scenarios) {
  for (const column of onEach[name] ?? lab.slice(0, 1)) {
    columns.set(column, [...(columns.get(column) ?? []), name]);
  }
}

/** Scenarios per test, so that an interrupted soak run still reports earlier results. */
const together = 8;
const groups = [...columns].flatMap(([column, names]) =>
  Array.from({ length: Math.ceil(names.length / together) }, (_, index) => {
    const some = names.slice(index * together, (index + 1) * together);
    return { column, names: some, told: some.join(', ') };
  }),
);

/** A `python3` with the client library that the bundled worker requires. */
const python = pythonWith({ module: 'redis', debian: 'python3-redis', pypi: 'redis' });

let folder: string;

beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'fencepost-soak-'));
});
afterAll(() => {
  rmSync(folder, { recursive: true });
});

/**
 * Runs the scenarios concurrently and returns the pass count of each. Throws on any other outcome.
 */
async function passes(
  names: readonly string[],
  column: string,
  times: number,
): Promise<ReadonlyMap<string, number>> {
  const files = names.map((name) =>
    fileURLToPath(new URL(`../../../scenarios/${name}.yaml`, import.meta.url)),
  );
  const args = ['--lab', '--matrix', column, '--repeat', String(times), '-o', 'json'];
  const ran = await fencepost(['run', ...files, ...args, '--out', join(folder, column)], {
    XDG_STATE_HOME: join(folder, 'state'),
    PATH: [dirname(python), process.env.PATH].join(delimiter),
  });
  const { cells } = report.parse(JSON.parse(ran.stdout));
  const wrong = cells.filter(({ outcome }) => outcome !== 'passed');
  expect(wrong, ran.stderr).toEqual([]);
  const passed = cells.filter(({ outcome }) => outcome === 'passed');
  return new Map(
    names.map((name) => [name, passed.filter(({ scenario }) => scenario === name).length]),
  );
}

test.each(groups)(
  `$column: $told pass ${repeat} times each, and never give another verdict`,
  async ({ column, names }) => {
    expect(await passes(names, column, repeat)).toEqual(
      new Map(names.map((name) => [name, repeat])),
    );
  },
  3 * 3_600_000,
);
