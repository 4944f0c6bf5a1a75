/**
 * Identifies an etcd grant by cluster, key, create revision, mod revision and lease. Recreating the
 * key, rewriting it or changing its lease changes the identity.
 */
import { createHash } from 'node:crypto';
import { z } from 'zod';
import type { ConventionId, IdentityRecord, LockIdentity } from '../../../locks/model/lock.ts';
import { parseText } from '../../../base/domain/text.ts';
import { toIdentityRecord, parseIdentityRecord } from '../../../locks/identity-record.ts';
import type { EtcdKey, EtcdRecord } from '../conventions/types.ts';

const text = z.string().transform(parseText);
const number = z.string().regex(/^\d+$/).transform(BigInt);
const stored = z.object({
  clusterId: z.string(),
  convention: z.string(),
  /** The lock name. */
  name: text,
  /** The holder's key. */
  key: text,
  createRevision: number,
  modRevision: number,
  lease: number,
});

/** One grant of one lock. */
export type StoredGrant = Readonly<z.output<typeof stored>>;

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
  readonly #grant: StoredGrant;
  #made: LockIdentity | undefined;

  constructor(grant: StoredGrant) {
    this.#grant = grant;
  }

  get expect(): string {
    return (this.#made ??= makeIdentity(this.#grant)).expect;
  }

  get record(): IdentityRecord {
    return (this.#made ??= makeIdentity(this.#grant)).record;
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
  { name }: EtcdRecord,
  { key, createRevision, modRevision, lease }: EtcdKey,
): LockIdentity {
  return new EtcdIdentity({ clusterId, convention, name, key, createRevision, modRevision, lease });
}

function makeIdentity(grant: StoredGrant): LockIdentity {
  const { clusterId, key, createRevision, modRevision, lease } = grant;
  const numbers = [createRevision, modRevision, lease].map(String);
  const hash = createHash('sha256')
    .update(JSON.stringify([clusterId, key, ...numbers]))
    .digest('hex')
    .slice(0, 8);
  return { expect: `e1.${createRevision}.${modRevision}.${hash}`, record: toIdentityRecord(grant) };
}

/** @throws {InternalError} if the identity belongs to another backend */
export function readIdentity(identity: IdentityRecord): StoredGrant {
  return parseIdentityRecord(identity, stored, 'etcd');
}
