/** Raw etcd client helpers for tests, including acquiring, renewing and stealing locks. */
import { Etcd3 } from 'etcd3';
import type { Backend } from '../../../../src/locks/backend.ts';
import {
  bytesToText,
  parseText,
  stringToText,
  textToBytes,
  type Text,
} from '../../../../src/base/domain/text.ts';
import type { Seeder, SeededGrant } from '../../locks/backend/subject.ts';
import { parseTarget, openBackend } from '../../../../src/systems/registry.ts';

export const testOptions = {
  connectTimeoutMs: 1_500,
  requestTimeoutMs: 5_000,
  clientName: 'fencepost-test',
};

export function openTarget(url: string): Promise<Backend> {
  return openBackend(parseTarget(url), testOptions);
}

/** A raw client of a lab's target. */
export function rawEtcd(url: string): Etcd3 {
  const { endpoints, username, password } = parseTarget(url);
  return new Etcd3({
    hosts: endpoints.map(({ host, port }) => `${host}:${port}`),
    defaultCallOptions: () => ({ deadline: Date.now() + 10_000 }),
    ...(username === undefined ? {} : { auth: { username, password: password?.reveal() ?? '' } }),
  });
}

export function bytes(text: Text): Buffer {
  return Buffer.from(textToBytes(text));
}

export function hex(lease: string): string {
  return BigInt(lease).toString(16);
}

/** Grants a lease and returns its ID in decimal. */
export async function grantLease(raw: Etcd3, seconds: number, id = '0'): Promise<string> {
  return (await raw.leaseClient.leaseGrant({ TTL: seconds, ID: id })).ID;
}

export interface EtcdGrant extends SeededGrant {
  readonly key: Text;
  readonly lease: string;
}

/** Enters the queue `name/<lease hex>`, as Go's election does. */
export async function enter(
  raw: Etcd3,
  name: Text,
  owner: string,
  seconds: number,
  id?: string,
): Promise<EtcdGrant> {
  const lease = await grantLease(raw, seconds, id);
  const key = parseText(`${name}/${hex(lease)}`);
  await raw.kv.put({ key: bytes(key), value: Buffer.from(owner), lease });
  return { ref: { name }, owner: stringToText(owner), key, lease };
}

/** Returns the key's value, or undefined if the key does not exist. */
export async function valueAt(raw: Etcd3, key: Text): Promise<Text | undefined> {
  const [found] = (await raw.kv.range({ key: bytes(key) })).kvs;
  return found === undefined ? undefined : bytesToText(found.value);
}

/** Seeds election keys with the holder as the only contender. */
export function queueSeeder(url: string): Seeder {
  const raw = rawEtcd(url);
  const taken = new Map<SeededGrant, EtcdGrant>();
  const take = async (name: Text, owner: string, leaseMs: number): Promise<SeededGrant> => {
    const grant = await enter(raw, name, owner, Math.ceil(leaseMs / 1000));
    taken.set(grant, grant);
    return grant;
  };
  const of = (grant: SeededGrant): EtcdGrant => {
    const found = taken.get(grant);
    if (found === undefined) throw new Error('not a grant of this seeder');
    return found;
  };
  const end = async (grant: SeededGrant): Promise<void> => {
    await raw.kv.deleteRange({ key: bytes(of(grant).key) });
  };
  return {
    name: (word) => parseText(`/contract/${word}`),
    take,
    async renew(grant) {
      const stream = await raw.leaseClient.leaseKeepAlive();
      await new Promise<void>((resolve, reject) => {
        stream.on('data', () => {
          resolve();
        });
        stream.on('error', reject);
        stream.write({ ID: of(grant).lease });
      });
      stream.end();
    },
    async steal(grant, owner, leaseMs) {
      // In the other order, an observer could see a free lock in between.
      const next = await take(grant.ref.name, owner, leaseMs);
      await end(grant);
      return next;
    },
    end,
    isThere: async (grant) => (await valueAt(raw, of(grant).key)) === grant.owner,
    async other(name) {
      await raw.kv.put({ key: bytes(name), value: Buffer.from('{"price":3}') });
    },
    close() {
      raw.close();
      return Promise.resolve();
    },
  };
}

/** Creates a user with a single role that covers one key range. */
export async function addUser(
  raw: Etcd3,
  user: { readonly name: string; readonly password: string },
  may: {
    readonly permType: 'Read' | 'Write' | 'Readwrite';
    readonly key: Buffer;
    readonly range_end: Buffer;
  },
): Promise<void> {
  await raw.auth.roleAdd({ name: user.name });
  await raw.auth.roleGrantPermission({ name: user.name, perm: may });
  await raw.auth.userAdd(user);
  await raw.auth.userGrantRole({ user: user.name, role: user.name });
}

/** Creates the root user and enables authentication. */
export async function enableUsers(raw: Etcd3, rootPassword: string): Promise<void> {
  await raw.auth.roleAdd({ name: 'root' });
  await raw.auth.userAdd({ name: 'root', password: rootPassword });
  await raw.auth.userGrantRole({ user: 'root', role: 'root' });
  await raw.auth.authEnable();
}

/** Replaces all keys and leases with those of a fixture. */
export async function seedEtcd(raw: Etcd3, setup: readonly (readonly string[])[]): Promise<void> {
  const decimal = (id: string): string => BigInt(`0x${id}`).toString();
  await raw.delete().all();
  const { leases } = await raw.leaseClient.leaseLeases();
  for (const { ID } of leases) await raw.leaseClient.leaseRevoke({ ID });
  for (const [verb, first = '', second = '', , lease] of setup) {
    if (verb === 'LEASE_GRANT') {
      await grantLease(raw, Number(second), decimal(first));
      continue;
    }
    await raw.kv.put({
      key: Buffer.from(first),
      value: Buffer.from(second, verb === 'PUT_HEX' ? 'hex' : 'utf8'),
      ...(lease === undefined ? {} : { lease: decimal(lease) }),
    });
  }
}
