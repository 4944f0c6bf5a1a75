import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { labServers } from '../../../src/chaos/drivers/lab.ts';
import { migrateSlot } from '../../../src/systems/redis/faults/migrate-slot.ts';
import { redisSetNx } from '../../../src/systems/redis/protocols/set-nx.ts';
import { useLab } from '../../helpers/servers.ts';
import {
  openFaultStage,
  unproven,
  type FaultStage,
} from '../../contract/scenario-run/faults/fault-stage.ts';

const lab = useLab({ system: 'redis-cluster' });

describe('migrate-slot on redis-cluster', () => {
  let stage: FaultStage;
  beforeEach(async () => {
    stage = await openFaultStage(redisSetNx, lab.target, {}, labServers(lab.lab, []));
  });
  afterEach(() => stage.close());
  const acquire = () =>
    stage.actor.send('acquire', { action: 'acquire', waitMs: 0 }, undefined).result;

  test('is independently proven and ends on undo, which is idempotent', async () => {
    const active = await migrateSlot.begin(stage.context);
    expect(unproven(active.evidence)).toEqual([]);
    expect(await acquire()).toMatchObject({ outcome: 'ok' });
    const ended = await active.end();
    expect(unproven(ended)).toEqual([]);
    expect(await active.end()).toBe(ended);
    const { observer, lock } = stage.context;
    expect(await observer.state(lock)).toMatchObject({ kind: 'held', owner: stage.actor.owner });
  });

  test('is not proven if no request was affected', async () => {
    const active = await migrateSlot.begin(stage.context);
    expect(unproven(await active.end())).toHaveLength(1);
  });

  test('does nothing if the undo cannot be journaled', async () => {
    const willDo = () => Promise.reject(new Error('the disk is full'));
    await expect(migrateSlot.begin({ ...stage.context, willDo })).rejects.toThrow('disk is full');
    expect(await acquire()).toMatchObject({ outcome: 'ok' });
  });
});
