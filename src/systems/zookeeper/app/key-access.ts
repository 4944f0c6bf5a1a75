/** Reads and replaces single nodes on the user's ZooKeeper ensemble. A key is a path, with the chroot. */
import { posix } from 'node:path';
import { stringToText } from '../../../base/domain/text.ts';
import { isInteger, type KeyAccess } from '../../../chaos/protocol/key-access.ts';
import type { LeanConnection } from '../client/connection.ts';
import { ifPresent, NodeError } from '../client/errors.ts';
import type { NodeStat } from '../client/node-stat.ts';
import { sequenceSuffix } from './wire.ts';

/** @param connect returns a connection to a member that has caught up with the leader */
export function zooKeeperKeyAccess(connect: () => Promise<LeanConnection>): KeyAccess {
  const get = async (path: string): Promise<{ data: Buffer; stat: NodeStat } | undefined> =>
    ifPresent((await connect()).getData(path));
  return {
    useOf: ({ keys = [] }) => ({
      written: keys.filter((path) => !path.endsWith('/')),
      affected: keys.filter((path) => path.endsWith('/')).map((path) => posix.resolve(path)),
    }),
    parentOf: (path) => posix.dirname(path),
    nameOf: stringToText,
    exists: async (path) => (await (await connect()).exists(path)) !== undefined,
    async read(path) {
      const { data, stat } = (await get(path)) ?? {};
      if (data === undefined || stat === undefined) return undefined;
      return {
        digest: digestOf(stat),
        version: 1 + stat.version + createdChildren(stat),
        expires: stat.ephemeralOwner !== 0n,
        mayCount: createdChildren(stat) > 0 || isInteger(data.toString('latin1')),
      };
    },
    async copy(path) {
      const node = await get(path);
      const isPlain = node?.stat.ephemeralOwner === 0n && !sequenceSuffix.test(path);
      return isPlain ? node.data : undefined;
    },
    async replace(path, digest, copy) {
      const connection = await connect();
      const stat = await connection.exists(path);
      if ((stat && digestOf(stat)) !== digest) return false;
      return write(connection, path, stat, copy).then(
        () => true,
        (error: unknown) => {
          // The node has changed, has children, or has lost its parent.
          if (error instanceof NodeError) return false;
          throw error;
        },
      );
    },
  };
}

async function write(
  connection: LeanConnection,
  path: string,
  stat: NodeStat | undefined,
  copy: Uint8Array | undefined,
): Promise<void> {
  if (copy === undefined) await connection.remove(path, stat?.version ?? 0);
  else if (stat === undefined) await connection.create(path, copy, 'persistent');
  else await connection.setData(path, copy, stat.version);
}

/** A client that creates a child uses the node too, because it numbers its children. */
function digestOf(stat: NodeStat): string {
  return `${stat.czxid}:${stat.version}:${createdChildren(stat)}`;
}

/** `cversion` counts each creation and each removal of a child. */
function createdChildren({ cversion, numChildren }: NodeStat): number {
  return (cversion + numChildren) / 2;
}
