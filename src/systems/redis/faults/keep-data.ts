/** Saves the server's data files for a later `restart-older`. The server is not affected. */
import { z } from 'zod';
import { notApplied } from '../../../base/domain/errors.ts';
import type { SystemFault, SystemFaultContext } from '../../../chaos/server-faults/system-fault.ts';
import { type ActiveFault, declaredFault } from '../../../chaos/server-faults/fault.ts';
import { keepData } from './kept-data.ts';
import { infoOf, reachOneRedis, withoutDecidingRedis } from './one-redis.ts';
import { settingOf } from '../client/setting.ts';

export const keepDataFault: SystemFault = {
  ...declaredFault('keep-data'),
  title: "save a copy of a server's data files for restart-older",
  options: z.strictObject({}),
  unavailable: withoutDecidingRedis,
  undo: 'nothing to undo: the copy is deleted with the server',
  begin: beginKeep,
};

async function beginKeep(context: SystemFaultContext): Promise<ActiveFault> {
  const { nowNs } = context;
  const { name, connect } = await reachOneRedis(context);
  const connection = connect();
  try {
    const data = await settingOf(connection, 'dir');
    if (data === undefined) {
      throw notApplied(`${name} does not report its data directory`);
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
          proves: 'the current data is saved',
          holds: bytes > 0 && writes === 'ok',
        },
      ],
      end: () => Promise.resolve([]),
    };
  } finally {
    connection.close();
  }
}
