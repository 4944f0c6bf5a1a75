/**
 * Parses and orders contender names in Curator's format, `_c_<guid>-lock-<number>`. The GUID is
 * derived from the owner token, so an owner's node can be found by name.
 */
import { createHash } from 'node:crypto';
import type { OwnerToken } from '../../../locks/model/holder.ts';
import { textToBytes } from '../../../base/domain/text.ts';
import { inSequenceOrder, parseSequence } from '../conventions/sequence.ts';

/** A node in the lock's queue. */
export interface QueueNode {
  readonly name: string;
  readonly guid: string;
  readonly sequence: number;
}

/** Whether the owner writes the node before deleting it. kazoo does not. */
export function marksItsRelease(path: string): boolean {
  return !kazooName.test(path.slice(path.lastIndexOf('/') + 1));
}

const contenderName =
  /^_c_(?<guid>[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})-lock-(?<digits>.+)$/;
/** kazoo's format, used by custom workers. Its GUID is random. */
const kazooName = /^(?<guid>[0-9a-f]{32})__lock__(?<digits>.+)$/;

/** The children that are contenders, in the order of the queue. */
export function contendersOf(children: readonly string[]): readonly QueueNode[] {
  const contenders = children.flatMap((name) => {
    const found = contenderName.exec(name) ?? kazooName.exec(name);
    const { guid = '', digits = '' } = found?.groups ?? {};
    const sequence = parseSequence(digits);
    return sequence === undefined ? [] : [{ name, guid, sequence }];
  });
  return inSequenceOrder(contenders);
}

/** Whether the contender was made for this owner token. */
export function isOf(contender: QueueNode, owner: OwnerToken): boolean {
  return contender.guid === guidOf(owner);
}

/** The node name without its sequence number. */
export function namePrefix(owner: OwnerToken): string {
  return `_c_${guidOf(owner)}-lock-`;
}

/** A version 8 (custom) UUID from a hash of the token. */
function guidOf(owner: OwnerToken): string {
  const hash = createHash('sha256').update(textToBytes(owner)).digest('hex');
  const parts = [hash.slice(0, 8), hash.slice(8, 12), `8${hash.slice(13, 16)}`];
  return [...parts, `a${hash.slice(17, 20)}`, hash.slice(20, 32)].join('-');
}
