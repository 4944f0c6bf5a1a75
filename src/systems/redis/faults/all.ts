/** The faults that only Redis has. */
import { crashPrimary } from './crash-primary.ts';
import { evict } from './evict.ts';
import { failover } from './failover.ts';
import { fillMemory } from './fill-memory.ts';
import { holdReplication } from './hold-replication.ts';
import { killConnections } from './kill-connections.ts';
import { losePrimary } from './lose-primary.ts';
import { loseVote } from './lose-vote.ts';
import { keepDataFault } from './keep-data.ts';
import { migrateSlot } from './migrate-slot.ts';
import { pauseWrites } from './pause-writes.ts';
import { restartEmpty } from './restart-empty.ts';
import { restartOlder } from './restart-older.ts';
import { serverClockJump } from './server-clock-jump.ts';
import type { SystemFault } from '../../../chaos/server-faults/system-fault.ts';
import { freezePrimary } from './freeze-primary.ts';
import type { ServerFault } from '../../../chaos/server-faults/fault.ts';
import { redisPartition } from './partition.ts';

/** These need no worker, so `test` injects them too. */
export const redisServerFaults: readonly ServerFault[] = [
  holdReplication,
  losePrimary,
  loseVote,
  failover,
  crashPrimary,
  freezePrimary,
  redisPartition,
];

export const redisFaults: readonly SystemFault[] = [
  killConnections,
  pauseWrites,
  ...redisServerFaults,
  migrateSlot,
  restartEmpty,
  keepDataFault,
  restartOlder,
  evict,
  fillMemory,
  serverClockJump,
];
