/**
 * A grant is identified by its node's czxid (never reused), its session and its parent's czxid,
 * because a recreated parent restarts sequence numbers. A persistent node adds its data version,
 * because only the data may change between grants.
 */
import { createHash } from 'node:crypto';
import { z } from 'zod';
import type { LockIdentity } from '../../../locks/model/lock.ts';
import { toIdentityRecord, parseIdentityRecord } from '../../../locks/identity-record.ts';

const decimal = z
  .string()
  .regex(/^-?\d+$/)
  .transform(BigInt);

const shape = z.strictObject({
  convention: z.string(),
  /** Full path below the chroot. */
  path: z.string(),
  czxid: decimal,
  /** 0n: persistent. */
  ephemeralOwner: decimal,
  /** Data version of a persistent node. */
  version: z.number().int().optional(),
  /** Undefined when the node itself is the whole lock. */
  parentCzxid: decimal.optional(),
  /** Whether the name contains a GUID and is therefore never reused. */
  uniqueName: z.boolean(),
  /** A waiter's identity changes when it becomes the holder. */
  role: z.enum(['holder', 'waiter']),
});

export type NodeIdentity = z.output<typeof shape>;

/** The format is `z1.<czxid>.<32-bit hash of all fields>`. */
export function createIdentity(node: NodeIdentity): LockIdentity {
  const record = toIdentityRecord(node);
  const hash = createHash('sha256').update(record).digest('hex').slice(0, 8);
  return { expect: `z1.${node.czxid.toString()}.${hash}`, record };
}

/** @throws {InternalError} if the identity is from another backend */
export function readIdentity(identity: LockIdentity): NodeIdentity {
  return parseIdentityRecord(identity.record, shape, 'ZooKeeper');
}

const guid = /[0-9a-f]{8}(?:-?[0-9a-f]{4}){3}-?[0-9a-f]{12}/;

/** Whether a node name contains a GUID, with or without dashes. */
export function holdsGuid(name: string): boolean {
  return guid.test(name);
}
