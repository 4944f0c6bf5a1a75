/** ZooKeeper as the lock service of an application test. */
import { posix } from 'node:path';
import {
  serviceTimeoutMs,
  type LockEntry,
  type LockStore,
  type LockConnection,
} from '../../../chaos/services/services.ts';
import type { RestoreData } from '../../../chaos/services/server-data.ts';
import { valueOf } from '../../../base/domain/known.ts';
import { parseServer } from '../backend/ensemble.ts';
import { fourLetterWord } from '../client/four-letter-words.ts';
import { ifPresent } from '../client/errors.ts';
import { attach } from '../client/attach.ts';
import type { LeanConnection } from '../client/connection.ts';
import { chrootOf } from '../client/chroot.ts';
import { isWholeName } from '../../../base/domain/glob.ts';
import { displayEndpoint, type Target } from '../../../base/domain/target.ts';
import { stringToText } from '../../../base/domain/text.ts';
import { tlsOptions } from '../../../base/platform/tls-options.ts';
import type { LockSession } from '../../../chaos/proxy/wire.ts';
import { expectedError } from '../../../base/domain/errors.ts';
import { sequenceSuffix } from './wire.ts';
import { childPaths, closeOtherSession, readLockNodes, removeTree } from '../lock-reader.ts';
import { isConnectionLost } from '../client/answers.ts';
import { zooKeeperContents } from './contents.ts';
import { zooKeeperKeyAccess } from './key-access.ts';
import { retryWhile } from '../../../base/platform/retry.ts';

const maxChildren = 200;
const pingEveryMs = 1000;
const timeouts = { requestedTimeoutMs: 30_000, requestTimeoutMs: serviceTimeoutMs };

export async function openZooKeeper(target: Target): Promise<LockConnection> {
  const { endpoints } = target;
  const chroot = chrootOf(target);
  const tls = target.tls === undefined ? undefined : tlsOptions(target.tls);
  const ensemble: Target = { ...target, path: '' };
  const connection = await connect(ensemble);
  const store = new ZooKeeperLockStore(connection, ensemble, chroot);
  const readStatus = async (): Promise<string> => {
    const index = endpoints.indexOf(connection.member);
    return valueOf(await fourLetterWord(ensemble, index, 'srvr', serviceTimeoutMs)) ?? '';
  };
  return {
    endpoint: endpoints[0],
    topology: { seeds: endpoints },
    tls,
    url: (...proxies) =>
      `${tls === undefined || proxies.length > 0 ? 'zk' : 'zks'}://${(proxies.length > 0 ? proxies : endpoints).map(displayEndpoint).join(',')}${chroot}`,
    store,
    erase: () => store.erase(),
    data: { snapshot: () => store.snapshot() },
    keys: [zooKeeperKeyAccess(() => store.currentConnection())],
    readContents: () => zooKeeperContents(connection, { chroot, readStatus }),
    async describe() {
      return { product: 'ZooKeeper', version: valueOf(parseServer(await readStatus()).version) };
    },
    close() {
      store.close();
      return Promise.resolve();
    },
  };
}

async function connect(target: Target): Promise<LeanConnection> {
  const connection = await attach({ target, ...timeouts });
  connection.keepAlive(pingEveryMs);
  return connection;
}

/** The ID of an entry is `CZXID:PATH`. */
class ZooKeeperLockStore implements LockStore {
  #connection: LeanConnection;
  #reconnecting: Promise<LeanConnection> | undefined;
  #isClosed = false;
  readonly #ensemble: Target;
  readonly #chroot: string;

  constructor(connection: LeanConnection, ensemble: Target, chroot: string) {
    this.#connection = connection;
    this.#ensemble = ensemble;
    this.#chroot = chroot;
  }

  nameOf(record: string): string {
    const path = record.startsWith(`${this.#chroot}/`) ? record.slice(this.#chroot.length) : record;
    return stringToText(path.replace(/(?<=.)\/$/, ''));
  }

  async find(pattern: string): Promise<readonly string[]> {
    await this.#catchUp();
    const full = posix.join('/', this.#chroot, pattern);
    const paths = isWholeName(pattern)
      ? [full]
      : await this.#children(full.replace(/[^/]*[*?[\\].*/s, ''));
    return paths.slice(0, maxChildren).flatMap((path) => [path, `${path}/`]);
  }

  async read(record: string): Promise<readonly LockEntry[]> {
    await this.#catchUp();
    const paths = record.endsWith('/')
      ? (await this.#children(record))
          .filter((path) => sequenceSuffix.test(path))
          .sort((a, b) => Number(a.slice(-10)) - Number(b.slice(-10)))
      : [record];
    const entries: LockEntry[] = [];
    for (const { path, stat } of await readLockNodes(
      this.#connection,
      paths.slice(0, maxChildren),
    )) {
      const entry = { id: `${stat.czxid}:${path}`, path, waiting: entries.length > 0 };
      const sessionId = stat.ephemeralOwner;
      if (sessionId !== 0n) entries.push({ ...entry, expiry: 'server', sessionId });
      // A node that has had children is a directory, not a lock.
      else if (stat.cversion === 0) entries.push({ ...entry, expiry: 'never' });
    }
    return entries;
  }

  async end(
    _record: string,
    entries: readonly LockEntry[],
    sessions: readonly LockSession[],
  ): Promise<void> {
    // The caller verifies the result by reading the record.
    for (const session of sessions) await this.endSession(session);
    for (const { id } of entries.filter(({ expiry }) => expiry === 'never')) {
      const path = id.slice(id.indexOf(':') + 1);
      const stat = await this.#connection.exists(path);
      if (stat !== undefined && id === `${stat.czxid}:${path}`) {
        await ifPresent(this.#connection.remove(path, stat.version));
      }
    }
  }

  async endSession({ id, password }: LockSession): Promise<boolean> {
    if (password === undefined) return false;
    return closeOtherSession({ target: this.#ensemble, session: { id, password }, ...timeouts });
  }

  async enqueue(record: string, { id }: LockEntry): Promise<(() => Promise<unknown>) | undefined> {
    const [holder] = await readLockNodes(this.#connection, [id.slice(id.indexOf(':') + 1)]);
    if (holder === undefined || !record.endsWith('/')) return undefined;
    const prefix = holder.path.replace(sequenceSuffix, '');
    const path = await this.#connection.create(prefix, holder.data, 'ephemeral-sequential');
    return () => ifPresent(this.#connection.remove(path, -1));
  }

  async erase(): Promise<void> {
    await this.#catchUp();
    for (const path of await this.#topNodes()) await removeTree(this.#connection, path);
  }

  /** Only its session can create an ephemeral node, and a parent's sequence counter cannot be set. */
  async snapshot(): Promise<RestoreData | undefined> {
    await this.#catchUp();
    const nodes = new Map<string, Buffer>();
    const paths = await this.#topNodes();
    for (const path of paths) {
      const { data, stat } = await this.#connection.getData(path);
      if (stat.ephemeralOwner !== 0n || sequenceSuffix.test(path)) return undefined;
      nodes.set(path, data);
      paths.push(...(await this.#children(path)));
    }
    return async () => {
      await this.erase();
      for (const [path, data] of nodes) await this.#connection.create(path, data, 'persistent');
      return true;
    };
  }

  async currentConnection(): Promise<LeanConnection> {
    await this.#catchUp();
    return this.#connection;
  }

  close(): void {
    this.#isClosed = true;
    this.#connection.drop('the test ended');
    this.#reconnecting?.then((late) => {
      late.drop('the test ended');
    }, expectedError);
  }

  /** Moves to another member if ours is silent or cut off from the leader. */
  async #catchUp(): Promise<void> {
    const failure = await retryWhile(
      () => this.#sync().then(() => undefined, expectedError),
      (error) => isConnectionLost(error) && !this.#isClosed,
      this.#ensemble.endpoints.length > 1 ? 2 * serviceTimeoutMs : 0,
    );
    if (failure !== undefined) throw failure;
  }

  /** An election closes every connection, and our member may lag behind the program's. */
  async #sync(): Promise<void> {
    if (this.#connection.closed) {
      this.#reconnecting ??= connect(this.#ensemble).finally(() => {
        this.#reconnecting = undefined;
      });
      this.#connection = await this.#reconnecting;
    }
    if (this.#ensemble.endpoints.length > 1) await this.#connection.sync('/');
  }

  async #topNodes(): Promise<string[]> {
    return (await this.#children('/')).filter((path) => path !== '/zookeeper');
  }

  #children(parent: string): Promise<string[]> {
    return childPaths(this.#connection, posix.resolve(parent));
  }
}
