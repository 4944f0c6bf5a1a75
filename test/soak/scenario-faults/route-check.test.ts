import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { useLab } from '../../helpers/servers.ts';
import { until } from '../../helpers/until.ts';
import { runClassic } from '../../contract/scenario-run/run-classic.ts';
import { parseTarget } from '../../../src/systems/registry.ts';
import { queryRedis } from '../../../src/systems/redis/lab/query.ts';
import { serverConnection } from '../../../src/systems/redis/client/outcomes.ts';

let folder: string;
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'fencepost-ways-'));
});
afterAll(() => {
  rmSync(folder, { recursive: true });
});

const goneRound =
  /^worker A bypassed its proxies: 127\.0\.0\.1:\d+ sees its connection from 127\.0\.0\.1:\d+, which is not a proxy address$/;

/** Connects directly to `port` under worker A's client name, which is read from `seed`. */
async function goRound(seed: number, port: number) {
  const clientName = await until('worker A is connected', async () => {
    const list = await queryRedis(seed, [['CLIENT', 'LIST']]);
    return /name=(fencepost-run-\w+-A)/.exec(list)?.[1];
  });
  const target = parseTarget(`redis://127.0.0.1:${port}`);
  const connection = serverConnection(
    { target, requestTimeoutMs: 1000, clientName },
    target.endpoints[0],
  );
  expect(await connection.open()).toBeUndefined();
  return connection;
}

describe.each([
  { system: 'redis-sentinel', server: 'sentinel-2' },
  { system: 'redis-cluster', server: 'node-5' },
  { system: 'redlock', server: 'redis-4' },
] as const)('a run on a $system lab', ({ system, server }) => {
  const lab = useLab({ system });

  test(`is inconclusive when ${server} sees a connection of A beside its proxies`, async () => {
    const running = runClassic(lab.target, folder);
    const port = lab.lab.servers.find(({ name }) => name === server)?.port ?? 0;
    const connection = await goRound(parseTarget(lab.target).endpoints[0].port, port);
    const cell = await running;
    connection.close();
    expect(cell.outcome).toBe('inconclusive');
    const found = cell.problems.filter((problem) => goneRound.test(problem));
    expect(found, cell.problems.join('\n')).toHaveLength(1);
    expect(found[0]).toContain(`: 127.0.0.1:${port} sees`);
  });

  // Only Cluster nodes are both listed in the target and announced by the servers.
  if (system !== 'redis-cluster') return;
  test('accepts server names that differ from the announced addresses', async () => {
    const cell = await runClassic(lab.target.replaceAll('127.0.0.1', 'localhost'), folder);
    expect(cell.problems.filter((problem) => problem.includes('proxies'))).toEqual([]);
  });
});
