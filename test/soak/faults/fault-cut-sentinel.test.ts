/** A Sentinel client that gets no reply switches servers, so the old one sees no more traffic. */
import { expect, test } from 'vitest';
import { cut } from '../../../src/scenario-run/faults/cut.ts';
import { redisFenced } from '../../../src/systems/redis/protocols/fenced.ts';
import { useLab } from '../../helpers/servers.ts';
import { openFaultStage, unproven } from '../../contract/scenario-run/faults/fault-stage.ts';

const lab = useLab({ system: 'redis-sentinel' });

test.each(['to-server', 'to-worker', 'both'])(
  'a cut %s is proven while the worker itself sends nothing',
  async (direction) => {
    const stage = await openFaultStage(redisFenced, lab.target, { way: direction });
    try {
      const active = await cut.begin(stage.context);
      expect(unproven(active.evidence)).toEqual([]);
      expect(unproven(await active.end())).toEqual([]);
    } finally {
      await stage.close();
    }
  },
);
