/**
 * Identifies an etcd grant by cluster, key, create revision, mod revision and lease. Recreating the
 * key, rewriting it or changing its lease changes the identity.
 */
import { createHash } from 'node:crypto';
import { z } from 'zod';
import type { ConventionId, IdentityRecord, LockIdentity } from '../../../domain/lock/lock.ts';
import { parseText, type Text } from '../../../domain/text.ts';
import { toIdentityRecord, parseIdentityRecord } from '../../../locks/identity-record.ts';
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
  const { name } = record;
  return {
    expect: `e1.${createRevision}.${modRevision}.${hash}`,
    record: toIdentityRecord({
      clusterId,
      convention,
      name,
      key,
      createRevision,
      modRevision,
      lease,
    }),
  };
}

/** @throws {InternalError} if the identity belongs to another backend */
export function readIdentity(identity: IdentityRecord): StoredGrant {
  return parseIdentityRecord(identity, stored, 'etcd');
}
