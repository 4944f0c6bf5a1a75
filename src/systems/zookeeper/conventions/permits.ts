/**
 * Semaphores with one node per permit. Clients queue at a turnstile lock first, so the turnstile determines
 * the order of waiters. The order of permits is irrelevant.
 */
import { known, unknown } from '../../../base/domain/known.ts';
import type { LockNote } from '../../../locks/model/lock.ts';
import type { Text } from '../../../base/domain/text.ts';
import type { Decoded } from '../../../locks/conventions/convention.ts';
import type { Waiters } from '../../../locks/model/holder.ts';
import {
  isWeakOwner,
  orderContenders,
  queueNotes,
  queueState,
  toHolder,
  toWaiter,
  type Contender,
  fenceOf,
} from './queue.ts';
import type { ContenderName, ZooKeeperRecord } from './types.ts';

export interface PermitsLayout {
  contender(child: Text): ContenderName | undefined;
  turnstileContender(child: Text): ContenderName | undefined;
  /** A description of the total number of permits. */
  readonly capacity: string;
  /** The turnstile's holder creates its permit node before a permit is available. */
  readonly waitsWithNode?: true;
}

/** Decodes a semaphore. Permits have no common fencing token, so the oldest one's czxid is used. */
export function decodePermits(record: ZooKeeperRecord, layout: PermitsLayout): Decoded {
  const nodes = orderContenders(record, (name) => layout.contender(name));
  const early = layout.waitsWithNode === true ? earlyNode(nodes, record, layout) : undefined;
  const permits = nodes.filter((one) => one !== early);
  const waiters = waitersAt(record, layout, early);
  const waiting = waiters.kind === 'exact' ? waiters.list.length : 0;
  return {
    state: permits.length === 0 && waiting > 0 ? 'orphan-waiters' : queueState(permits),
    mode: 'semaphore',
    holders: known(permits.map(toHolder)),
    waiters,
    fence: fenceOf(permits),
    heldForMs: unknown('ZooKeeper does not record when a permit was taken'),
    helpers: record.turnstile === undefined ? [] : [record.turnstile.path],
    notes: [...notesOf(permits, waiting, layout.capacity), ...queueNotes(permits)],
    weakOwner: permits.some(({ node }) => isWeakOwner(node)),
  };
}

/**
 * Finds the turnstile holder's pending permit: the newest permit node, if that session created it after
 * its turnstile node. A sole permit node is never pending.
 */
function earlyNode(
  nodes: readonly Contender[],
  { turnstile }: ZooKeeperRecord,
  layout: PermitsLayout,
): Contender | undefined {
  if (turnstile === undefined || nodes.length < 2) return undefined;
  const first = orderContenders(turnstile, (name) => layout.turnstileContender(name))[0]?.node;
  const latest = nodes.reduce((a, b) => (a.node.czxid > b.node.czxid ? a : b));
  return first?.ephemeralOwner === latest.node.ephemeralOwner && first.czxid < latest.node.czxid
    ? latest
    : undefined;
}

function waitersAt(
  record: ZooKeeperRecord,
  layout: PermitsLayout,
  early: Contender | undefined,
): Waiters {
  if (record.turnstile === undefined) {
    return {
      kind: 'unknown',
      reason:
        "the semaphore's queue znode was skipped or is unreadable; run `fencepost show` with an account that can read it",
    };
  }
  const queue = orderContenders(record.turnstile, (name) => layout.turnstileContender(name));
  const list = queue.map((one, index) => toWaiter(one, index + 1));
  const [head, ...rest] = list;
  return early === undefined || head === undefined
    ? { kind: 'exact', list }
    : {
        kind: 'exact',
        list: [
          {
            ...head,
            note: `this client is still waiting, although it has already created the permit znode ${early.node.name}`,
          },
          ...rest,
        ],
      };
}

export function capacityNote(taken: number, capacity: string): LockNote {
  const permits = taken === 1 ? '1 permit' : `${taken} permits`;
  return { code: 'capacity', severity: 'info', text: `${permits} taken; ${capacity}` };
}

function notesOf(permits: readonly Contender[], waiting: number, capacity: string): LockNote[] {
  const notes: LockNote[] = [capacityNote(permits.length, capacity)];
  if (permits.length === 0 && waiting > 0) {
    notes.push({
      code: 'nobody-holds',
      severity: 'warn',
      text: 'clients are waiting although no permit is taken; check whether the first waiter is stuck',
    });
  }
  return notes;
}
