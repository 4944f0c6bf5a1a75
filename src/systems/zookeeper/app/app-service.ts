/** ZooKeeper as the lock service of an application test. */
import { posix } from 'node:path';
import {
  serviceTimeoutMs,
  type LockEntry,
  type LockStore,
  type LockConnection,
} from '../../../app-test/services.ts';
import type { RestoreData } from '../../../app-test/server-data.ts';
import { isConnectionLost, isSessionExpired } from '../client/answers.ts';
import { attach } from '../client/attach.ts';
import type { LeanConnection, SessionIdentity } from '../client/connection.ts';
import { isWholeName } from '../../../domain/glob.ts';
import { displayEndpoint, type Target } from '../../../domain/target.ts';
import { stringToText } from '../../../domain/text.ts';
import { tlsOptions } from '../../../platform/tls-options.ts';
import { isNoNode } from '../protocols/client.ts';
import type { LockSession } from '../../../proxy/wire.ts';
import { sequenceSuffix } from '../wire.ts';

const maxChildren = 200;
const pingEveryMs = 1000;

export async function openZooKeeper(target: Target): Promise<LockConnection> {
  const { endpoints } = target;
  const chroot = target.path === '' ? '' : `/${target.path}`;
  const tls = target.tls === undefined ? undefined : tlsOptions(target.tls);
  const ensemble: Target = { ...target, path: '' };
  const store = new ZooKeeperLockStore(await connect(ensemble, undefined), ensemble, chroot);
  return {
    endpoint: endpoints[0],
    topology: { seeds: endpoints },
    tls,
    url: (...proxies) =>
      `${tls === undefined || proxies.length > 0 ? 'zk' : 'zks'}://${(proxies.length > 0 ? proxies : endpoints).map(displayEndpoint).join(',')}${chroot}`,
    store,
    erase: () => store.erase(),
    data: { snapshot: () => store.snapshot() },
    close() {
      store.close();
      return Promise.resolve();
    },
  };
}

function connect(target: Target, session: SessionIdentity | undefined): Promise<LeanConnection> {
  return attach({
    target,
    session,
    requestedTimeoutMs: 30_000,
    lastZxid: 0n,
    requestTimeoutMs: serviceTimeoutMs,
  });
}

function ignoreMissing(error: unknown): undefined {
  if (isNoNode(error)) return undefined;
  throw error;
}

/** The ID of an entry is `CZXID:PATH`. */
class ZooKeeperLockStore implements LockStore {
  #connection: LeanConnection;
  #reconnecting: Promise<LeanConnection> | undefined;
  /** A failed ping closes the connection, and the next read opens another. */
  readonly #pings = setInterval(
    () => void this.#connection.ping().catch(() => undefined),
    pingEveryMs,
  );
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
    for (const path of paths.slice(0, maxChildren)) {
      const stat = await this.#connection.exists(path);
      if (stat === undefined) continue;
      const entry = { id: `${stat.czxid}:${path}`, waiting: entries.length > 0 };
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
    for (const { id, password } of sessions) {
      if (password !== undefined) await this.#closeSession({ id, password });
    }
    for (const { id } of entries.filter(({ expiry }) => expiry === 'never')) {
      const path = id.slice(id.indexOf(':') + 1);
      const stat = await this.#connection.exists(path);
      if (stat !== undefined && id === `${stat.czxid}:${path}`) {
        await this.#connection.remove(path, stat.version).catch(ignoreMissing);
      }
    }
  }

  async erase(): Promise<void> {
    await this.#catchUp();
    await this.#removeChildren('/');
  }

  /** Only its session can create an ephemeral node, and a parent's sequence counter cannot be set. */
  async snapshot(): Promise<RestoreData | undefined> {
    await this.#catchUp();
    const nodes = new Map<string, Buffer>();
    const paths = (await this.#children('/')).filter((path) => path !== '/zookeeper');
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

  close(): void {
    clearInterval(this.#pings);
    this.#connection.drop('the test ended');
  }

  /** An election closes every connection, and our member may lag behind the program's. */
  async #catchUp(): Promise<void> {
    if (this.#connection.closed) {
      this.#reconnecting ??= connect(this.#ensemble, undefined).finally(() => {
        this.#reconnecting = undefined;
      });
      this.#connection = await this.#reconnecting;
    }
    if (this.#ensemble.endpoints.length > 1) await this.#connection.sync('/');
  }

  async #removeChildren(parent: string): Promise<void> {
    for (const path of await this.#children(parent)) {
      if (path === '/zookeeper') continue;
      await this.#removeChildren(path);
      await this.#connection.remove(path, -1).catch(ignoreMissing);
    }
  }

  async #children(parent: string): Promise<string[]> {
    const found = await this.#connection.getChildren(posix.resolve(parent)).catch(ignoreMissing);
    return found?.children.map((name) => posix.join(parent, name)) ?? [];
  }

  /** The caller verifies the result by reading the record. */
  async #closeSession(session: SessionIdentity): Promise<void> {
    try {
      const connection = await connect(this.#ensemble, session);
      await connection.closeSession();
      connection.drop('the session was closed');
    } catch (error) {
      if (!isSessionExpired(error) && !isConnectionLost(error)) throw error;
    }
  }
}
