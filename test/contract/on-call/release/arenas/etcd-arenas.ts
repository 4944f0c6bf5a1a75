/**
 * Release race arenas for etcd: the key queue of Go's mutex and etcdctl, and the single key of the
 * etcd3 npm package. These libraries write empty values, so owners are identified by create
 * revision. The next owner usually reuses the inspected key.
 */
import { EtcdMember, type EtcdApi } from '../../../../../src/systems/etcd/client/member.ts';
import { valueOf } from '../../../../../src/base/domain/known.ts';
import type { LockDetail } from '../../../../../src/locks/model/lock.ts';
import { parseText } from '../../../../../src/base/domain/text.ts';
import { hex, openTarget } from '../../../systems/etcd/etcd-seeder.ts';
import { keepTrying, type NaiveRelease, type ReleaseArena, type Round } from './arena.ts';
import { parseTarget } from '../../../../../src/systems/registry.ts';

/** Describes how a convention names the keys of the first and the next owner. */
export interface EtcdLayout {
  /** Included in every lock name to isolate races on one server. */
  readonly id: string;
  /** The key of a contender with this lease. */
  key(name: string, lease: string): string;
  /** The range of all contenders' keys. */
  contenders(name: string): { readonly key: Buffer; readonly range_end?: Buffer };
  /** Whether the next owner reuses the lease or gets its own. */
  readonly lease: 'same' | 'own';
  /** Whether the next owner queues with its own key in this round. */
  waits(round: number): boolean;
  readonly naive: (operator: EtcdApi) => readonly NaiveRelease[];
}

/** Long enough that no lease expires during a race. */
const leaseSeconds = 3600;

/**
 * Keys are `name/<lease hex>`. The next owner is usually another thread of the same session, which
 * writes the same key with the same lease. After an expiry, the session reopens with the same lease
 * ID, as in programs that choose their IDs. In every fourth round, the next owner is a waiter with
 * its own session.
 */
export const queueLayout: EtcdLayout = {
  id: 'queue',
  key: (name, lease) => `${name}/${hex(lease)}`,
  contenders: (name) => ({ key: Buffer.from(`${name}/`), range_end: Buffer.from(`${name}0`) }),
  lease: 'same',
  waits: (round) => round % 4 === 3,
  naive: (operator) => [
    ...byName(operator),
    {
      title: 'a revocation of its lease',
      async release(seen) {
        const { lease } = seenKey(seen);
        await revoke(operator, lease);
      },
    },
    {
      title: 'a deletion of everything under its name',
      async release({ ref }) {
        await operator.kv.deleteRange(queueLayout.contenders(ref.name), deadline());
      },
    },
  ],
};

/** The client that creates the key `name` holds the lock. Each grant has a new lease. */
export const singleKeyLayout: EtcdLayout = {
  id: 'key',
  key: (name) => name,
  contenders: (name) => ({ key: Buffer.from(name) }),
  lease: 'own',
  waits: () => false,
  naive: (operator) => byName(operator),
};

function byName(operator: EtcdApi): readonly NaiveRelease[] {
  return [
    {
      title: 'a deletion of its key by name',
      async release(seen) {
        await operator.kv.deleteRange({ key: seenKey(seen).key }, deadline());
      },
    },
    {
      title: 'a read that compares its create revision, then a deletion',
      async release(seen) {
        const { key, createRevision } = seenKey(seen);
        const { kvs } = await operator.kv.range({ key }, deadline());
        if (kvs[0]?.create_revision !== createRevision) return;
        await operator.kv.deleteRange({ key }, deadline());
      },
    },
  ];
}

/** Extracts the key details that an operator would see. */
function seenKey({ facts, holders }: LockDetail): {
  readonly key: Buffer;
  readonly createRevision: string;
  readonly lease: string;
} {
  const { createRevision, lease } = facts;
  const key = valueOf(holders)?.[0]?.record;
  if (key === undefined || createRevision === undefined || lease === undefined) {
    throw new Error('the lock was shown without its key');
  }
  return { key: Buffer.from(key), createRevision, lease: BigInt(`0x${lease}`).toString() };
}

/** One round's lock. */
interface Contest {
  readonly round: Round;
  readonly lease: string;
  readonly revision: string;
  /** Signals that the first owner has ended its grant. */
  readonly lost: { readonly promise: Promise<void>; readonly tell: () => void };
}

/** Opens an arena for one convention on the etcd at `url`. */
export async function openEtcdArena(url: string, layout: EtcdLayout): Promise<ReleaseArena> {
  const backend = await openTarget(url);
  const [endpoint] = parseTarget(url).endpoints;
  // Each actor has its own connection, without retries.
  const open = (): EtcdApi => new EtcdMember(endpoint, undefined).api();
  const [owners, takers, judge, operator] = [open(), open(), open(), open()];
  const contests = new Map<string, Contest>();
  const owner = new Map<string, string>();
  const contest = (name: string): Contest => {
    const found = contests.get(name);
    if (found === undefined) throw new Error(`nobody took ${name}`);
    return found;
  };
  return {
    reusesName: ({ number }) => !layout.waits(number),
    backend,
    ref: (round) => ({ name: parseText(`/race/${layout.id}/lock-${round}`) }),
    async take({ name }, word, round) {
      const lease = await grant(owners);
      const revision = await create(owners, layout.key(name, lease), lease);
      if (revision === undefined) throw new Error(`${name} is taken`);
      contests.set(name, { round, lease, revision, lost: signal() });
      owner.set(revision, word);
    },
    async lose({ name }) {
      const { round, lease, revision, lost } = contest(name);
      if (round.ends === 'expiry') await revoke(owners, lease);
      else await deleteGrant(owners, layout.key(name, lease), revision);
      lost.tell();
    },
    async takeNext({ name }, word) {
      const of = contest(name);
      const own = layout.lease === 'own' || layout.waits(of.round.number);
      const take = own ? takeOnOwnLease : takeOnSameLease;
      owner.set(await take(takers, layout, name, of), word);
    },
    async readRecord({ name }) {
      const [revision] = await createRevisions(judge, layout, name);
      if (revision === undefined) return undefined;
      return { owner: owner.get(revision) ?? 'somebody unknown', intact: true };
    },
    naive: layout.naive(operator),
    async close() {
      await backend.close();
      for (const api of [owners, takers, judge, operator]) api.close();
    },
  };
}

/** Returns a promise and its resolver. */
function signal(): Contest['lost'] {
  let tell: () => void = () => undefined;
  const promise = new Promise<void>((resolve) => (tell = resolve));
  return { promise, tell };
}

/**
 * Recreates the inspected key with the same lease ID. In an expiry round, waits for the revocation
 * first, because a revocation cannot distinguish two leases with the same ID.
 * @returns the revision of the grant
 */
async function takeOnSameLease(
  api: EtcdApi,
  layout: EtcdLayout,
  name: string,
  { round, lease, lost }: Contest,
): Promise<string> {
  if (round.ends === 'expiry') {
    await lost.promise;
    await grant(api, lease);
  }
  return createWhenFree(api, layout.key(name, lease), lease);
}

/** Acquires with a new lease. Waits for a single key to be deleted, or queues behind the holder. */
async function takeOnOwnLease(api: EtcdApi, layout: EtcdLayout, name: string): Promise<string> {
  const lease = await grant(api);
  const since = await createWhenFree(api, layout.key(name, lease), lease);
  await keepTrying(name, async () => {
    const revisions = await createRevisions(api, layout, name);
    // If the key was wrongly deleted, the final check detects it.
    return revisions[0] === since || !revisions.includes(since);
  });
  return since;
}

async function createWhenFree(api: EtcdApi, key: string, lease: string): Promise<string> {
  let revision: string | undefined;
  await keepTrying(key, async () => {
    try {
      revision = await create(api, key, lease);
    } catch (error) {
      // An unsafe release revoked the lease. Grant it again.
      if (!isLeaseNotFound(error)) throw error;
      await grant(api, lease);
    }
    return revision !== undefined;
  });
  return revision ?? '';
}

/** Returns the create revisions of all contenders, holder first. */
async function createRevisions(
  api: EtcdApi,
  layout: EtcdLayout,
  name: string,
): Promise<readonly string[]> {
  const request = { sort_target: 'Create', sort_order: 'Ascend' } as const;
  const { kvs } = await api.kv.range({ ...layout.contenders(name), ...request }, deadline());
  return kvs.map(({ create_revision }) => create_revision);
}

/** @returns the create revision, or undefined if the key already exists */
async function create(api: EtcdApi, key: string, lease: string): Promise<string | undefined> {
  const bytes = Buffer.from(key);
  const reply = await api.kv.txn(
    {
      compare: [{ key: bytes, target: 'Version', result: 'Equal', version: '0' }],
      success: [{ request_put: { key: bytes, value: Buffer.alloc(0), lease } }],
    },
    deadline(),
  );
  return reply.succeeded ? reply.header.revision : undefined;
}

async function deleteGrant(api: EtcdApi, key: string, createRevision: string): Promise<void> {
  const bytes = Buffer.from(key);
  await api.kv.txn(
    {
      compare: [{ key: bytes, target: 'Create', result: 'Equal', create_revision: createRevision }],
      success: [{ request_delete_range: { key: bytes } }],
    },
    deadline(),
  );
}

/** @returns the lease id, in decimal */
async function grant(api: EtcdApi, id = '0'): Promise<string> {
  return (await api.leaseClient.leaseGrant({ TTL: leaseSeconds, ID: id }, deadline())).ID;
}

/** Revokes the lease if it still exists. */
async function revoke(api: EtcdApi, id: string): Promise<void> {
  try {
    await api.leaseClient.leaseRevoke({ ID: id }, deadline());
  } catch (error) {
    if (!isLeaseNotFound(error)) throw error;
  }
}

function isLeaseNotFound(error: unknown): boolean {
  return error instanceof Error && error.message.includes('requested lease not found');
}

function deadline(): { readonly deadline: number } {
  return { deadline: Date.now() + 30_000 };
}
