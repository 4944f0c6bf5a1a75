/**
 * Identifies an etcd grant by cluster, key, create revision, mod revision and lease. Recreating the
 * key, rewriting it or changing its lease changes the identity.
 */
import { createHash } from 'node:crypto';
import { z } from 'zod';
import { InternalError } from '../../../domain/errors.ts';
import type { ConventionId, IdentityRecord, LockIdentity } from '../../../domain/lock/lock.ts';
import { parseText, type Text } from '../../../domain/text.ts';
import type { EtcdKey, EtcdRecord } from '../conventions/types.ts';

const text = z.string().transform(parseText);
const number = z.string().regex(/^\d+$/).transform(BigInt);
const stored = z.object({
  clusterId: z.string(),
  convention: z.string(),
  name: text,
  key: text,
  createRevision: number,
  modRevision: number,
  lease: number,
});

/** One grant of one lock. */
export interface StoredGrant {
  readonly clusterId: string;
  readonly convention: ConventionId;
  /** The lock name. */
  readonly name: Text;
  /** The holder's key. */
  readonly key: Text;
  readonly createRevision: bigint;
  readonly modRevision: bigint;
  readonly lease: bigint;
}

/** Whether the key still matches the grant exactly. */
export function isGrant(grant: StoredGrant, key: EtcdKey): boolean {
  return (
    key.key === grant.key &&
    key.createRevision === grant.createRevision &&
    key.modRevision === grant.modRevision &&
    key.lease === grant.lease
  );
}

/**
 * Computes the identity lazily, because most listed locks are never released. A getter on each
 * snapshot would give each its own hidden class.
 */
class EtcdIdentity implements LockIdentity {
  readonly #make: () => LockIdentity;
  #made: LockIdentity | undefined;

  constructor(make: () => LockIdentity) {
    this.#make = make;
  }

  get expect(): string {
    return (this.#made ??= this.#make()).expect;
  }

  get record(): IdentityRecord {
    return (this.#made ??= this.#make()).record;
  }

  /** JSON.stringify would otherwise omit the accessors. */
  toJSON(): LockIdentity {
    return { expect: this.expect, record: this.record };
  }
}

/** The `expect` token is `e1.CREATE.MOD.HASH`, with a 32-bit hash of the grant. */
export function toIdentity(
  clusterId: string,
  convention: ConventionId,
  record: EtcdRecord,
  holder: EtcdKey,
): LockIdentity {
  return new EtcdIdentity(() => makeIdentity(clusterId, convention, record, holder));
}

function makeIdentity(
  clusterId: string,
  convention: ConventionId,
  record: EtcdRecord,
  holder: EtcdKey,
): LockIdentity {
  const { key, createRevision, modRevision, lease } = holder;
  const numbers = [createRevision, modRevision, lease].map(String);
  const hash = createHash('sha256')
    .update(JSON.stringify([clusterId, key, ...numbers]))
    .digest('hex')
    .slice(0, 8);
  const json = JSON.stringify({
    clusterId,
    convention,
    name: record.name,
    key,
    createRevision: numbers[0],
    modRevision: numbers[1],
    lease: numbers[2],
  });
  return { expect: `e1.${createRevision}.${modRevision}.${hash}`, record: brand(json) };
}

function brand(json: string): IdentityRecord {
  return json as IdentityRecord;
}

/** @throws {InternalError} if the identity belongs to another backend */
export function readIdentity(identity: IdentityRecord): StoredGrant {
  const parsed = stored.safeParse(parseJson(identity));
  if (parsed.success) return parsed.data;
  throw new InternalError('a lock identity of another backend was passed to etcd', {
    code: 'foreign-identity',
    cause: parsed.error,
    definite: true,
  });
}

function parseJson(json: string): unknown {
  try {
    return JSON.parse(json);
  } catch {
    // The caller's schema check reports the error.
    return undefined;
  }
}
