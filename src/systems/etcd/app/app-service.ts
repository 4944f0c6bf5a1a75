/** etcd as the lock service of an application test. */
import {
  serviceTimeoutMs,
  type LockEntry,
  type LockStore,
  type LockConnection,
  type RecordKind,
} from '../../../app-test/services.ts';
import type { RestoreData } from '../../../app-test/server-data.ts';
import { leaseCall, rangeCall } from '../client/reads.ts';
import type { EtcdConnection } from '../client/connection.ts';
import { displayEndpoint, type Endpoint, type Target } from '../../../domain/target.ts';
import { parseText, textToBytes } from '../../../domain/text.ts';
import { dropLease, openEtcdConnection, transact } from '../protocols/client.ts';
import { tlsOptions } from '../../../platform/tls-options.ts';
import { textToBuffer } from '../../../platform/text-buffer.ts';
import { recordOf } from '../wire.ts';
import { prefixRange } from '../client/key-range.ts';
import { etcdConventions } from '../conventions/built-in.ts';
import type { EtcdKey, EtcdRecord } from '../conventions/types.ts';

/** Cleanup also runs after an interruption, so only the timeout ends a call. */
const uninterrupted = { signal: new AbortController().signal };
const maxKeys = 200;
const maxSavedKeys = 1000;
const everyKey = { key: Buffer.of(0), range_end: Buffer.of(0) };

export async function openEtcd(target: Target): Promise<LockConnection> {
  const [endpoint] = target.endpoints;
  const tls = target.tls === undefined ? undefined : tlsOptions(target.tls);
  const connection = await openEtcdConnection({
    target,
    requestTimeoutMs: serviceTimeoutMs,
    clientName: 'fencepost-test',
  });
  const directUrl = `${tls === undefined ? 'http' : 'https'}://${displayEndpoint(endpoint)}`;
  return {
    endpoint,
    topology: { seeds: target.endpoints },
    url: (proxy?: Endpoint) =>
      proxy === undefined ? directUrl : `http://${displayEndpoint(proxy)}`,
    tls,
    store: new EtcdLockStore(connection),
    erase: () => erase(connection),
    data: { snapshot: () => snapshot(connection) },
    close() {
      connection.close();
      return Promise.resolve();
    },
  };
}

async function erase(connection: EtcdConnection): Promise<void> {
  await connection.write((api, options) => api.kv.deleteRange(everyKey, options), uninterrupted);
}

/** A lease may have ended by the time of the restore. */
async function snapshot(connection: EtcdConnection): Promise<RestoreData | undefined> {
  const range = { from: everyKey.key, end: everyKey.range_end };
  const { keys, more } = await connection.read(rangeCall(range, maxSavedKeys), uninterrupted);
  if (more || keys.some(({ lease }) => lease !== 0n)) return undefined;
  return async () => {
    await erase(connection);
    for (const { key, value } of keys) {
      const put = { key: textToBuffer(key), value: textToBuffer(value) };
      await connection.write((api, options) => api.kv.put(put, options), uninterrupted);
    }
    return true;
  };
}

/** The ID of an entry is `CREATE_REVISION:KEY`. */
class EtcdLockStore implements LockStore {
  readonly #connection: EtcdConnection;

  constructor(connection: EtcdConnection) {
    this.#connection = connection;
  }

  nameOf(record: string): string {
    return record.replace(/\/+$/, '');
  }

  kindOf(record: string, { id, value = '', sessionId = 0n }: LockEntry): RecordKind {
    const key: EtcdKey = {
      ...{
        key: parseText(id.slice(id.indexOf(':') + 1)),
        value: parseText(value),
        lease: sessionId,
      },
      ...{ createRevision: 1n, modRevision: 1n, version: 1n },
    };
    const read: EtcdRecord = { system: 'etcd', name: parseText(this.nameOf(record)), keys: [key] };
    // Any key that ends in its own lease looks like a queue, and a registration can be one.
    const known = etcdConventions.filter(({ layout }) => layout === 'key');
    return known.some((convention) => convention.matches(read) === 'high') ? 'lock' : undefined;
  }

  async find(pattern: string): Promise<readonly string[]> {
    const keys = await this.#range(pattern.replace(/[*?[\\].*/s, ''), true);
    return [...new Set(keys.map(({ key }) => recordOf(key)))];
  }

  async read(record: string): Promise<readonly LockEntry[]> {
    const queue = (await this.#range(record, record.endsWith('/')))
      .filter(({ key }) => recordOf(key) === record)
      .sort((a, b) => Number(a.createRevision - b.createRevision));
    const entries: LockEntry[] = [];
    for (const { key, value, createRevision, lease } of queue) {
      const entry = { id: `${createRevision}:${key}`, value, waiting: entries.length > 0 };
      if (lease === 0n) entries.push({ ...entry, expiry: 'never' });
      else {
        const { ttlS } = await this.#connection.read(leaseCall(lease), uninterrupted);
        entries.push({ ...entry, expiry: 'server', sessionId: lease, ttlMs: ttlS * 1000 });
      }
    }
    return entries;
  }

  async end(_record: string, entries: readonly LockEntry[]): Promise<void> {
    for (const { id, sessionId } of entries) {
      if (sessionId !== undefined) {
        await dropLease(this.#connection, sessionId);
        continue;
      }
      const revision = id.slice(0, id.indexOf(':'));
      const key = textToBuffer(id.slice(revision.length + 1));
      await transact(this.#connection, {
        compare: [{ key, target: 'Create', result: 'Equal', create_revision: revision }],
        success: [{ request_delete_range: { key } }],
      });
    }
  }

  async #range(key: string, isPrefix: boolean): Promise<readonly EtcdKey[]> {
    if (key === '') return [];
    const from = textToBytes(key);
    const range = isPrefix ? prefixRange(from) : { from, end: undefined };
    return (await this.#connection.read(rangeCall(range, maxKeys), uninterrupted)).keys;
  }
}
