/** Temporary servers that answer late give a retry or an inconclusive result, and never "unreachable". */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import type { DeploymentDriver } from '../../../src/chaos/drivers/driver.ts';
import { liveDriver } from '../../../src/chaos/drivers/live.ts';
import type { CellReport } from '../../../src/chaos/model/run-report.ts';
import { parseTarget } from '../../../src/systems/registry.ts';
import { runShipped } from '../../contract/scenario-run/run-classic.ts';
import { catalog } from '../../helpers/chaos.ts';
import { useLab } from '../../helpers/servers.ts';

const zookeeper = useLab({ system: 'zookeeper', members: 1 });

async function runStopped(throwaway: boolean, resumesOnRetry: boolean): Promise<CellReport> {
  const { lab } = zookeeper;
  const name = lab.servers[0]?.name ?? '';
  const folder = mkdtempSync(join(tmpdir(), 'fencepost-slow-'));
  const live = liveDriver(parseTarget(lab.target));
  const driver: DeploymentDriver = {
    open: async (...args) => ({ ...(await live.open(...args)), throwaway }),
  };
  onTestFinished(async () => {
    await lab.signal(name, 'SIGCONT');
    rmSync(folder, { recursive: true });
  });
  const onNote = (): void => {
    if (resumesOnRetry) void lab.signal(name, 'SIGCONT');
  };
  await lab.signal(name, 'SIGSTOP');
  const place = { kind: 'zookeeper', driver, folder, onNote };
  return runShipped('written-twice', place, catalog.findFault);
}

test('the setup is repeated when the server answers again', async () => {
  const { main } = await runStopped(true, true);
  expect(main?.problems).toEqual([]);
});

test('a temporary server that stays silent makes the scenario inconclusive', async () => {
  expect(await runStopped(true, false)).toMatchObject({
    outcome: 'inconclusive',
    reasons: ['not-started'],
    errorCode: 'target-timeout',
  });
});

test("a user's server that stays silent is unreachable", async () => {
  expect(await runStopped(false, false)).toMatchObject({ outcome: 'unreachable' });
});
