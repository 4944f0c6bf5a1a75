/** etcd as the lock service of an application test. */
import {
  serviceTimeoutMs,
  type LockEntry,
  type LockStore,
  type ServerOrigin,
  type LockConnection,
  type RecordKind,
} from '../../../chaos/services/services.ts';
import { notCounted, type DatabaseContents } from '../../../chaos/services/server-contents.ts';
import { permissionKey, runKeyPrefix } from '../../../chaos/protocol/cluster-access.ts';
import type { RestoreData } from '../../../chaos/services/server-data.ts';
import { rangeCall, statusCall, grantCall } from '../client/reads.ts';
import { type EtcdConnection, openEtcdConnection } from '../client/connection.ts';
import { displayEndpoint, type Endpoint, type Target } from '../../../base/domain/target.ts';
import { parseText, stringToText, textToBytes } from '../../../base/domain/text.ts';
import { transact, keepAlive } from '../client/lock-calls.ts';
import { tlsOptions } from '../../../base/platform/tls-options.ts';
import { textToBuffer } from '../../../base/platform/text-buffer.ts';
import { neverAborted } from '../../../base/domain/waiting.ts';
import type { AnyLogin } from './any-login.ts';
import { etcdKeyAccess } from './key-access.ts';
import { recordOf } from './wire.ts';
import {
  prefixRange,
  everyKey,
  keyRange,
  rangeFields,
  type KeyRange,
} from '../client/key-range.ts';
import { etcdConventions } from '../conventions/built-in.ts';
import type { EtcdKey, EtcdRecord } from '../conventions/types.ts';
import { readQueue, readTtlMs, deleteKeys, endLease } from '../lock-reader.ts';
import type { LockSession } from '../../../chaos/proxy/wire.ts';

const maxKeys = 200;
const maxSavedKeys = 1000;
/** It outlasts a trial. */
const rivalLeaseMs = 600_000;

export async function openEtcd(
  target: Target,
  origin: ServerOrigin = 'user',
): Promise<LockConnection & AnyLogin> {
  const [endpoint] = target.endpoints;
  const tls = target.tls === undefined ? undefined : tlsOptions(target.tls);
  const connection = await openEtcdConnection({ target, requestTimeoutMs: serviceTimeoutMs });
  const directUrl = `${tls === undefined ? 'http' : 'https'}://${displayEndpoint(endpoint)}`;
  return {
    endpoint,
    topology: { seeds: target.endpoints },
    url: (proxy?: Endpoint) =>
      proxy === undefined ? directUrl : `http://${displayEndpoint(proxy)}`,
    tls,
    acceptsAnyLogin: origin === 'temporary' && target.username === undefined,
    protocols: ['h2', 'http/1.1'],
    store: new EtcdLockStore(connection),
    erase: () => erase(connection),
    data: { snapshot: () => snapshot(connection) },
    keys: [etcdKeyAccess(connection)],
    readContents: () => readContents(connection),
    async describe() {
      const { version } = await connection.read(statusCall, { signal: neverAborted() });
      return { product: 'etcd', version };
    },
    close() {
      connection.close();
      return Promise.resolve();
    },
  };
}

/** A prefix is a setting of the client, so the user's code can reach every key. A count reads only the index. */
async function readContents(connection: EtcdConnection): Promise<readonly DatabaseContents[]> {
  const countIn = async (range: KeyRange): Promise<number> => {
    const request = { ...rangeFields(range), count_only: true };
    const signal = neverAborted();
    return Number(
      (await connection.read((api, options) => api.kv.range(request, options), { signal })).count,
    );
  };
  const ranges = [
    everyKey,
    prefixRange(Buffer.from(runKeyPrefix)),
    keyRange(stringToText(permissionKey)),
  ];
  const keys = await Promise.all(ranges.map(countIn)).then(
    ([all = 0, ofRuns = 0, permission = 0]) => ({ count: all - ofRuns - permission }),
    notCounted,
  );
  return [{ ...keys, database: '', isSelected: true, unit: 'key' }];
}

async function erase(connection: EtcdConnection): Promise<void> {
  await deleteKeys(connection, everyKey);
}

/** A lease may have ended by the time of the restore. */
async function snapshot(connection: EtcdConnection): Promise<RestoreData | undefined> {
  const { keys, more } = await connection.read(rangeCall(everyKey, maxSavedKeys), {
    signal: neverAborted(),
  });
  if (more || keys.some(({ lease }) => lease !== 0n)) return undefined;
  return async () => {
    await erase(connection);
    for (const { key, value } of keys) {
      const put = { key: textToBuffer(key), value: textToBuffer(value) };
      await connection.write((api, options) => api.kv.put(put, options), {
        signal: neverAborted(),
      });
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

  queueOf(record: string): string | undefined {
    return record.endsWith('/') ? undefined : `${record}/`;
  }

  kindOf(record: string, { id, value = '', sessionId = 0n }: LockEntry): RecordKind {
    const key: EtcdKey = {
      key: parseText(id.slice(id.indexOf(':') + 1)),
      value: parseText(value),
      lease: sessionId,
      createRevision: 1n,
      modRevision: 1n,
      version: 1n,
    };
    const read: EtcdRecord = { system: 'etcd', name: parseText(this.nameOf(record)), keys: [key] };
    // Any key that ends in its own lease looks like a queue, and a registration can be one.
    const known = etcdConventions.filter(({ layout }) => layout === 'key');
    return known.some((convention) => convention.matches(read) === 'high') ? 'lock' : undefined;
  }

  async find(pattern: string): Promise<readonly string[]> {
    const head = pattern.replace(/[*?[\\].*/s, '');
    if (head === '') return [];
    const call = rangeCall(prefixRange(textToBytes(head)), maxKeys);
    const { keys } = await this.#connection.read(call, { signal: neverAborted() });
    return [...new Set(keys.map(({ key }) => recordOf(key)))];
  }

  async read(record: string): Promise<readonly LockEntry[]> {
    if (record === '') return [];
    const from = textToBytes(record);
    const range = record.endsWith('/') ? prefixRange(from) : { from, end: undefined };
    const keys = await readQueue(this.#connection, range, maxKeys);
    const queue = keys.filter(({ key }) => recordOf(key) === record);
    const entries: LockEntry[] = [];
    for (const { key, value, createRevision, lease } of queue) {
      const id = `${createRevision}:${key}`;
      const entry = { id, path: key, value, waiting: entries.length > 0 };
      if (lease === 0n) entries.push({ ...entry, expiry: 'never' });
      else {
        const ttlMs = await readTtlMs(this.#connection, lease);
        entries.push({ ...entry, expiry: 'server', sessionId: lease, ttlMs });
      }
    }
    return entries;
  }

  async endSession({ id }: LockSession): Promise<boolean> {
    return (await endLease(this.#connection, id)) === undefined;
  }

  async prolong(_record: string, entries: readonly LockEntry[]): Promise<void> {
    for (const { sessionId } of entries)
      if (sessionId !== undefined) await keepAlive(this.#connection, sessionId, serviceTimeoutMs);
  }

  async enqueue(
    record: string,
    { value = '' }: LockEntry,
  ): Promise<(() => Promise<unknown>) | undefined> {
    if (!record.endsWith('/')) return undefined;
    const how = { signal: neverAborted() };
    const { lease } = await this.#connection.write(grantCall(rivalLeaseMs), how);
    const key = textToBuffer(record + lease.toString(16));
    const put = { key, value: textToBuffer(value), lease: String(lease) };
    await this.#connection.write((api, options) => api.kv.put(put, options), how);
    return () => endLease(this.#connection, lease);
  }

  async end(_record: string, entries: readonly LockEntry[]): Promise<void> {
    for (const { id, sessionId } of entries) {
      if (sessionId !== undefined) {
        await endLease(this.#connection, sessionId);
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
}
