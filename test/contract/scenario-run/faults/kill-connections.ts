/** Contract for kill-connections: the servers close the connections, and the lock survives. */
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import {
  createKillConnections,
  killConnections,
} from '../../../../src/systems/redis/faults/kill-connections.ts';
import type { LockProtocol } from '../../../../src/chaos/protocol/protocol.ts';
import type { LabHandle } from '../../../helpers/servers.ts';
import { openFaultStage, unproven, type FaultStage } from './fault-stage.ts';

export function describeKillConnections(lab: LabHandle, protocol: LockProtocol): void {
  describe(`kill-connections on ${lab.system}`, () => {
    let stage: FaultStage;
    beforeEach(async () => {
      stage = await openFaultStage(protocol, lab.target, {});
      const sent = stage.actor.send('acquire', { action: 'acquire', waitMs: 0 }, undefined);
      expect(await sent.result).toMatchObject({ outcome: 'ok' });
    });
    afterEach(() => stage.close());

    test("closes the worker's connections on the server and preserves its lock", async () => {
      const active = await killConnections.begin(stage.context);
      expect(unproven(active.evidence)).toEqual([]);
      expect(active.evidence.length).toBeGreaterThan(0);
      expect([...(await active.end()), ...(await active.end())]).toEqual([]);
      const confirmed = stage.actor.send('confirm', { action: 'confirm' }, undefined);
      expect(await confirmed.result).toMatchObject({ outcome: 'ok' });
    });

    test('does nothing if the undo cannot be journaled', async () => {
      const open = () =>
        stage.context.worker.proxies.service.flatMap((one) => one.upstreamAddresses());
      const before = open();
      const willDo = () => Promise.reject(new Error('the disk is full'));
      await expect(killConnections.begin({ ...stage.context, willDo })).rejects.toThrow('disk');
      expect(open()).toEqual(before);
    });

    test('is not proven when nothing was closed', async () => {
      const idle = createKillConnections(() => Promise.resolve());
      const { evidence } = await idle.begin(stage.context);
      expect(unproven(evidence)).not.toEqual([]);
    });
  });
}
