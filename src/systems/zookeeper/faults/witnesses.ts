/** Reads and writes the keys of a witness, as persistent nodes below the chroot. */
import type { WitnessStore } from '../../../chaos/protocol/cluster-access.ts';
import { requestTimeoutMs } from '../../../chaos/protocol/timing.ts';
import type { Target } from '../../../base/domain/target.ts';
import type { LeanConnection } from '../client/connection.ts';
import { ifPresent } from '../client/errors.ts';
import { LeaseSession } from '../protocols/lease.ts';
import { sessionMs } from './membership.ts';

const anyVersion = -1;

export const zooKeeperWitnesses: WitnessStore = {
  write: (target, key, value) =>
    withSession(target, async (connection) => {
      await ifPresent(connection.remove(`/${key}`, anyVersion));
      await connection.create(`/${key}`, Buffer.from(value), 'persistent');
    }),
  read: (target, key) =>
    withSession(target, async (connection) => {
      // A follower answers a read from its own copy, which can be behind.
      await connection.sync(`/${key}`);
      return (await ifPresent(connection.getData(`/${key}`)))?.data.toString('utf8');
    }),
  remove: (target, key) =>
    withSession(target, (connection) => ifPresent(connection.remove(`/${key}`, anyVersion))),
};

async function withSession<T>(
  target: Target,
  request: (connection: LeanConnection) => Promise<T>,
): Promise<T> {
  const session = await LeaseSession.open({ target, requestTimeoutMs }, sessionMs);
  try {
    return await session.use(request);
  } finally {
    await session.close();
  }
}
