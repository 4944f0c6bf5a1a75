/** Every fault that scenarios can name. */
import { changeLeader } from './change-leader.ts';
import { clockJump } from './clock-jump.ts';
import { crash } from './crash.ts';
import { crashPrimary } from '../../systems/redis/faults/crash-primary.ts';
import { cut } from './cut.ts';
import { delay } from './delay.ts';
import { evict } from '../../systems/redis/faults/evict.ts';
import { expireSession } from '../../systems/zookeeper/faults/expire-session.ts';
import { exhaustPool } from './exhaust-pool.ts';
import { failover } from '../../systems/redis/faults/failover.ts';
import type { Fault } from './fault.ts';
import { fillMemory } from '../../systems/redis/faults/fill-memory.ts';
import { halfOpen } from './half-open.ts';
import { holdReplication } from '../../systems/redis/faults/hold-replication.ts';
import { killConnections } from '../../systems/redis/faults/kill-connections.ts';
import { losePrimary } from '../../systems/redis/faults/lose-primary.ts';
import { keepDataFault } from '../../systems/redis/faults/keep-data.ts';
import { loseQuorum } from './lose-quorum.ts';
import { loseReply } from './lose-reply.ts';
import { loseRequest } from './lose-request.ts';
import { migrateSlot } from '../../systems/redis/faults/migrate-slot.ts';
import { pause } from './pause.ts';
import { pauseWrites } from '../../systems/redis/faults/pause-writes.ts';
import { removeRecord } from './remove-record.ts';
import { restartEmpty } from '../../systems/redis/faults/restart-empty.ts';
import { restartOlder } from '../../systems/redis/faults/restart-older.ts';
import { retryHerd } from './retry-herd.ts';
import { revokeLease } from '../../systems/etcd/faults/revoke-lease.ts';
import { starve } from './starve.ts';

const faults: readonly Fault[] = [
  pause,
  crash,
  starve,
  exhaustPool,
  retryHerd,
  clockJump,
  cut,
  delay,
  halfOpen,
  loseRequest,
  loseReply,
  removeRecord,
  revokeLease,
  expireSession,
  killConnections,
  pauseWrites,
  holdReplication,
  losePrimary,
  failover,
  crashPrimary,
  migrateSlot,
  restartEmpty,
  keepDataFault,
  restartOlder,
  evict,
  fillMemory,
  changeLeader,
  loseQuorum,
];

export const faultNames: readonly string[] = faults.map(({ name }) => name);

export function findFault(name: string): Fault | undefined {
  return faults.find((fault) => fault.name === name);
}
