/** Reads and replaces single keys on the user's etcd. The digest of a key is the revision of its last change. */
import type { IKeyValue } from 'etcd3';
import { neverAborted } from '../../../base/domain/waiting.ts';
import { textToBuffer } from '../../../base/platform/text-buffer.ts';
import { isInteger, type KeyAccess } from '../../../chaos/protocol/key-access.ts';
import type { EtcdConnection } from '../client/connection.ts';

export function etcdKeyAccess(connection: EtcdConnection): KeyAccess {
  const get = async (name: string, isKeyOnly = false): Promise<IKeyValue | undefined> => {
    const request = { key: textToBuffer(name), keys_only: isKeyOnly };
    const { kvs } = await connection.read((api, options) => api.kv.range(request, options), {
      signal: neverAborted(),
    });
    return kvs[0];
  };
  return {
    useOf: ({ keys = [] }) => ({ written: keys.filter((key) => key !== '') }),
    nameOf: (key) => key,
    exists: async (key) => (await get(key, true)) !== undefined,
    async read(key) {
      const found = await get(key);
      return (
        found && {
          digest: found.mod_revision,
          version: Number(found.version),
          expires: found.lease !== '0',
          mayCount: isInteger(found.value.toString('latin1')),
        }
      );
    },
    async copy(key) {
      const found = await get(key);
      return found?.lease === '0' ? found.value : undefined;
    },
    async replace(name, digest = '0', copy) {
      const key = textToBuffer(name);
      const write =
        copy === undefined
          ? { request_delete_range: { key } }
          : { request_put: { key, value: Buffer.from(copy) } };
      const compare = { key, target: 'Mod', result: 'Equal', mod_revision: digest } as const;
      const { succeeded } = await connection.write(
        (api, options) => api.kv.txn({ compare: [compare], success: [write] }, options),
        { signal: neverAborted() },
      );
      return succeeded;
    },
  };
}
