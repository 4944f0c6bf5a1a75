import { expect, onTestFinished, test } from 'vitest';
import { createKillConnections } from '../../../../src/systems/redis/faults/kill-connections.ts';
import { openProtocol } from '../../../../src/systems/registry.ts';
import { useLab } from '../../../helpers/servers.ts';
import { openFaultStage } from './fault-stage.ts';

const lab = useLab({ system: 'redis' });

test('kill-connections is not proven if CLIENT LIST fails afterwards', async () => {
  const stage = await openFaultStage(await openProtocol('unfenced', 'redis'), lab.target, {});
  onTestFinished(() => stage.close());
  await stage.actor.send('acquire', { action: 'acquire', waitMs: 0 }, undefined).result;
  const fault = createKillConnections(async (connection, address) => {
    await connection.send('CLIENT', 'KILL', 'ADDR', address);
    await connection.send('ACL', 'SETUSER', 'limited', 'on', 'nopass', '+client|kill');
    await connection.send('AUTH', 'limited', 'any');
  });
  const { evidence } = await fault.begin(stage.context);
  expect(evidence).toMatchObject([{ holds: false }]);
  expect(evidence[0]?.fact).toContain('NOPERM');
});
