/**
 * A fence floor is a key that stores the smallest fencing token that a resource may accept. The
 * release transaction raises it above the released grant's token. It also compares the key, so that
 * the floor never decreases and never overwrites other data.
 */
import type { ITxnRequest } from 'etcd3';
import type { FencingToken } from '../../../locks/model/fence.ts';
import type { FloorPreview } from '../../../locks/model/release.ts';
import type { Text } from '../../../base/domain/text.ts';
import { textToBuffer } from '../../../base/platform/text-buffer.ts';
import type { EtcdConnection } from '../client/connection.ts';
import { queueOf } from '../conventions/queue.ts';
import type { StoredGrant } from './identity.ts';
import { readKey } from './range.ts';

/** The operations that a floor adds to the transaction. */
export interface FloorStep {
  readonly record: Text;
  readonly compare: NonNullable<ITxnRequest['compare']>;
  readonly success: NonNullable<ITxnRequest['success']>;
  /** Undefined if the floor is already high enough. */
  readonly raisedTo: FencingToken | undefined;
  /** A phrase for the reply. */
  readonly words: string;
}

export interface NoFloor {
  readonly can: false;
  readonly reason: string;
  readonly remedy: string;
}

/** Waiters have greater create revisions than the holder, so their tokens remain valid. */
function floorOver(grant: StoredGrant): FencingToken {
  return grant.createRevision + 1n;
}

/** Previews the floor without querying the server. */
export function previewFloor(grant: StoredGrant, record: Text): FloorPreview {
  return misplaced(grant, record) ?? { can: true, record, atLeast: floorOver(grant) };
}

/** Rejects a key under a lock's prefix, because Go's mutex would wait for it forever. */
function misplaced({ name, key }: StoredGrant, record: Text): NoFloor | undefined {
  const queue = queueOf({ key: record, lease: 0n });
  const own = record === name || record === key || record.startsWith(`${name}/`);
  if (!own && queue === undefined) return undefined;
  return no(
    `${record}, the key for the minimum fencing token, is under the lock ${own ? name : (queue ?? '')}, so clients would treat it as a waiter`,
    "choose a key outside the lock's path",
  );
}

/**
 * Reads the current fence floor.
 * @throws {FencepostError} if the read fails; nothing was written
 */
export async function planFloor(
  connection: EtcdConnection,
  grant: StoredGrant,
  record: Text,
  signal: AbortSignal,
): Promise<FloorStep | NoFloor> {
  const wrong = misplaced(grant, record);
  if (wrong !== undefined) return wrong;
  const atLeast = floorOver(grant);
  const { key: now } = await readKey(connection, record, signal);
  if (now !== undefined && (now.lease !== 0n || !/^\d{1,19}$/.test(now.value))) {
    return no(
      now.lease === 0n
        ? `the key ${record} cannot store the minimum fencing token: its value "${now.value.slice(0, 40)}" is not a number`
        : `the key ${record} cannot store the minimum fencing token: it is attached to a lease, so it would expire`,
      'choose another key, or delete this one',
    );
  }
  if (now !== undefined && BigInt(now.value) >= atLeast) {
    const words = `the minimum fencing token in ${record} is already ${now.value}`;
    return { record, compare: [], success: [], raisedTo: undefined, words };
  }
  const key = textToBuffer(record);
  const seen = String(now?.modRevision ?? 0n);
  return {
    record,
    compare: [{ key, target: 'Mod', result: 'Equal', mod_revision: seen }],
    success: [{ request_put: { key, value: Buffer.from(String(atLeast)) } }],
    raisedTo: atLeast,
    words: `the minimum fencing token in ${record} is ${atLeast}`,
  };
}

function no(reason: string, remedy: string): NoFloor {
  return { can: false, reason, remedy };
}
