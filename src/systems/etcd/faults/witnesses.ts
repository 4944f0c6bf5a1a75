/** Reads and writes the keys of a witness. A read is linearizable, so it needs a quorum. */
import type { WitnessStore } from '../../../chaos/protocol/cluster-access.ts';
import type { Target } from '../../../base/domain/target.ts';
import { neverAborted } from '../../../base/domain/waiting.ts';
import type { EtcdConnection } from '../client/connection.ts';
import type { KeyRange } from '../client/key-range.ts';
import { rangeCall } from '../client/reads.ts';
import { deleteKeys } from '../lock-reader.ts';
import { connectTo } from './membership.ts';

export const etcdWitnesses: WitnessStore = {
  async write(target, key, value) {
    const put = { key: Buffer.from(key), value: Buffer.from(value) };
    await withConnection(target, (connection) =>
      connection.write((api, options) => api.kv.put(put, options), { signal: neverAborted() }),
    );
  },
  async read(target, key) {
    const { keys } = await withConnection(target, (connection) =>
      connection.read(rangeCall(rangeOf(key), 1), { signal: neverAborted() }),
    );
    return keys[0]?.value;
  },
  async remove(target, key) {
    await withConnection(target, (connection) => deleteKeys(connection, rangeOf(key)));
  },
};

function rangeOf(key: string): KeyRange {
  return { from: Buffer.from(key), end: undefined };
}

async function withConnection<T>(
  target: Target,
  request: (connection: EtcdConnection) => Promise<T>,
): Promise<T> {
  const connection = connectTo(target);
  try {
    return await request(connection);
  } finally {
    connection.close();
  }
}
