/**
 * What `serial` compares on the user's Redis: the keys that the test restores. It leaves out those
 * with a TTL, because that server does not report their expiry.
 */
import { maskName } from '../../chaos/proxy/mask.ts';
import type { DataTable, ServerData } from '../../chaos/services/server-data.ts';
import type { KeyRestorer } from './key-restorer.ts';

interface RestoredKeys {
  readonly servers: readonly KeyRestorer[];
  whileChanging(key: string, change: () => Promise<void>): Promise<void>;
}

export class ComparedKeys {
  readonly #ownKeys: RestoredKeys;
  /** The masked names of the keys that have been read. */
  readonly #shapes = new Set<string>();

  constructor(ownKeys: RestoredKeys) {
    this.#ownKeys = ownKeys;
  }

  /** Limits the data of the user's server to these keys. */
  limit(data: ServerData): ServerData {
    const { servers } = this.#ownKeys;
    return {
      ...data,
      uncompared: new Set(['keys that the test did not create', 'keys with a TTL']),
      read: async (_maxRows, isIgnored) => {
        const tables = (await Promise.all(servers.map(readTables))).flat();
        for (const { name } of tables) this.#shapes.add(maskName(name));
        return tables.filter(({ name }) => !isIgnored(name));
      },
      raiseKey: async (name, distance) => {
        const { access, ownKeys } = servers[0]?.ledger ?? {};
        const key = [...(ownKeys?.keys() ?? [])].find((one) => access?.nameOf(one) === name);
        if (key === undefined) return;
        await this.#ownKeys.whileChanging(key, async () => data.raiseKey?.(name, distance));
      },
    };
  }

  /** For temporary servers that stand in for the user's: whether those would show such a key. */
  readonly includes = ({ name, record = '', persists }: DataTable): boolean =>
    persists === true &&
    this.#shapes.has(maskName(name)) &&
    !this.#ownKeys.servers.some(
      ({ ledger, keptCounters }) =>
        ledger.writtenForeignKeys.has(record) || keptCounters.has(record),
    );
}

function readTables(server: KeyRestorer): Promise<readonly DataTable[]> {
  const { ledger } = server;
  return ledger.withCurrentKeys([], async () => {
    const reads = server.deletable.map(async ([key]) => ledger.access.readTable?.(key));
    return (await Promise.all(reads)).flatMap((table) => (table?.persists ? table : []));
  });
}
