/** Contract for losing a Redis primary: an unreplicated grant is lost with it. */
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { labServers } from '../../../../src/chaos/drivers/lab.ts';
import type { Listener } from '../../../../src/chaos/proxy/listen.ts';
import { holdReplication } from '../../../../src/systems/redis/faults/hold-replication.ts';
import { losePrimary } from '../../../../src/systems/redis/faults/lose-primary.ts';
import { redisFenced } from '../../../../src/systems/redis/protocols/fenced.ts';
import type { LabHandle } from '../../../helpers/servers.ts';
import { openFaultStage, unproven, type FaultStage } from './fault-stage.ts';
import { describeServerFault } from './server-faults.ts';
import { catalog } from '../../../helpers/chaos.ts';

/** @param lab a lab with replicas. The tests destroy its primary. */
export function describeLostPrimary(lab: LabHandle): void {
  describeServerFault(lab, redisFenced, { fault: holdReplication, minEvidence: 1 });

  describe(`lose-primary on ${lab.system}`, () => {
    const moved: Listener[] = [];
    let stage: FaultStage;
    beforeEach(async () => {
      stage = await openFaultStage(
        redisFenced,
        lab.target,
        {},
        await labServers(catalog, lab.lab, moved),
      );
    });
    afterEach(async () => {
      await stage.close();
      await Promise.all(moved.splice(0).map((one) => one.close()));
    });
    const acquire = () =>
      stage.actor.send('acquire', { action: 'acquire', waitMs: 0 }, undefined).result;

    test('does nothing if the undo cannot be journaled', async () => {
      expect(await acquire()).toMatchObject({ outcome: 'ok' });
      const willDo = () => Promise.reject(new Error('the disk is full'));
      await expect(losePrimary.begin({ ...stage.context, willDo })).rejects.toThrow('disk is full');
      const { observer, lock } = stage.context;
      expect(await observer.state(lock)).toMatchObject({ kind: 'held', owner: stage.actor.owner });
    });

    test('is independently proven and needs no undo', async () => {
      const held = await holdReplication.begin(stage.context);
      expect(await acquire()).toMatchObject({ outcome: 'ok' });
      const lost = await losePrimary.begin(stage.context);
      expect(unproven(lost.evidence)).toEqual([]);
      expect([...(await lost.end()), ...(await lost.end())]).toEqual([]);
      expect(unproven(await held.end())).toEqual([]);
    });
  });
}
