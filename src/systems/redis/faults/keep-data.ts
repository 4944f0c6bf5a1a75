/**
 * Keeps what the Redis server has on its disk now, for a `restart-older` that comes later. By itself it
 * changes nothing.
 */
import { z } from 'zod';
import { FaultNotApplied } from '../../../domain/errors.ts';
import type { ActiveFault, Fault, FaultContext } from '../../../chaos/faults/fault.ts';
import { dataFolder, keepData } from './kept-data.ts';
import { infoOf, reachOneRedis, withoutDecidingRedis } from './one-redis.ts';

export const keepDataFault: Fault = {
  name: 'keep-data',
  title: 'keep what a server has on its disk now, for restart-older',
  options: z.strictObject({}),
  kind: 'instant',
  silences: false,
  needsServers: 1,
  unavailable: withoutDecidingRedis,
  live: () => 'it is for restart-older, which would lose writes of others',
  undo: 'nothing to undo: a copy beside the data of the server, gone with it',
  begin: beginKeep,
};

async function beginKeep(context: FaultContext): Promise<ActiveFault> {
  const { nowNs } = context;
  const { name, connect } = await reachOneRedis(context);
  const connection = connect();
  try {
    const data = await dataFolder(connection);
    if (data === undefined) {
      throw new FaultNotApplied(`${name} does not say where its data is`, {
        code: 'fault-not-applied',
        definite: true,
      });
    }
    await context.willDo(`data of ${name} copied`, { type: 'ends-with-run' });
    const bytes = keepData(data);
    const writes = (await infoOf(connection))('aof_last_write_status');
    return {
      target: name,
      evidence: [
        {
          source: name,
          atNs: nowNs(),
          fact: `${bytes} bytes on disk, last write ${writes ?? 'unknown'}`,
          proves: 'what it had by now is kept',
          holds: bytes > 0 && writes === 'ok',
        },
      ],
      end: () => Promise.resolve([]),
    };
  } finally {
    connection.close();
  }
}
