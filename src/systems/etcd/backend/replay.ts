/** Folds the events of one lock's keys into its past holders. Pure. */
import type { FenceRecord } from '../../../locks/model/fence.ts';
import type { OwnerToken } from '../../../locks/model/holder.ts';
import { valueOf } from '../../../base/domain/known.ts';
import { bytesToText, stringToText, type Text } from '../../../base/domain/text.ts';
import type { KeyEvent } from '../client/watch.ts';
import { plainEtcd } from '../conventions/single-key.ts';
import { inQueueOrder, queueOf } from '../conventions/queue.ts';
import { toKey } from '../client/reads.ts';
import { holderOf } from './other-keys.ts';
import { recognize, type EtcdConventions } from './recognize.ts';
import type { EtcdConvention, EtcdKey } from '../conventions/types.ts';

/** One past hold. `deleted` includes deletion with the lease. */
export interface PastHold {
  readonly key: Text;
  readonly owner: OwnerToken;
  readonly createRevision: bigint;
  readonly lease: bigint;
  readonly ended: FenceRecord['ended'];
  /** See `FenceRecord.isRewrite`. */
  readonly isRewrite: boolean;
}

export class Replay {
  readonly #conventions: EtcdConventions;
  readonly #name: Text;
  readonly #layout: EtcdConvention['layout'];
  readonly #keys = new Map<Text, EtcdKey>();
  /** The contenders in the order of their creation. Those before `#head` are deleted. */
  #arrivals: EtcdKey[] = [];
  #head = 0;
  /** The keys under the prefix that are no contenders, oldest first. */
  readonly #otherKeys = new Map<Text, EtcdKey>();
  readonly #past: PastHold[] = [];
  /** For each lease, the last revision that wrote a key with it. */
  readonly #leaseUses = new Map<bigint, bigint>();
  #holder: EtcdKey | undefined;

  constructor(conventions: EtcdConventions, name: Text, layout: EtcdConvention['layout']) {
    this.#conventions = conventions;
    this.#name = name;
    this.#layout = layout;
  }

  /** Whether no hold was seen. */
  get isEmpty(): boolean {
    return this.#past.length === 0 && this.#holder === undefined;
  }

  /** Applies events in revision order. Events of one revision are applied together. */
  apply(events: readonly KeyEvent[]): void {
    for (const [at, event] of events.entries()) {
      const revision = BigInt(event.kv.mod_revision);
      this.#change(event);
      const next = events[at + 1];
      if (next === undefined || BigInt(next.kv.mod_revision) !== revision) this.#settle(revision);
    }
  }

  /** Restarts from the keys at `revision`, after compaction removed the events up to it. */
  restart(keys: readonly EtcdKey[], revision: bigint): void {
    const before = this.#holder;
    this.#keys.clear();
    this.#otherKeys.clear();
    [this.#arrivals, this.#head] = [[], 0];
    for (const key of inQueueOrder(keys)) this.#put(key);
    const now = this.#holderNow();
    if (before !== undefined && (now === undefined || !isSameHold(before, now))) {
      const reason = `this holder lost or released the lock before revision ${revision}, and etcd has compacted that part of its history`;
      this.#past.push(this.#toHold(before, { how: 'unknown', reason }));
    }
    this.#holder = now;
  }

  /** Returns the ended holds, oldest first, and the current one. */
  result(): { readonly past: readonly PastHold[]; readonly holding: PastHold | undefined } {
    return {
      past: this.#past,
      holding: this.#holder && this.#toHold(this.#holder, { how: 'holding' }),
    };
  }

  /** Whether a key was written with the hold's lease after its end, so that the lease had not ended. */
  isLeaseUsedAfter({ lease, ended }: PastHold): boolean {
    const revision = 'revision' in ended ? ended.revision : undefined;
    return revision !== undefined && (this.#leaseUses.get(lease) ?? 0n) > revision;
  }

  #change(event: KeyEvent): void {
    if (event.type !== 'Delete') {
      this.#put(toKey(event.kv));
      return;
    }
    const name = bytesToText(event.kv.key);
    this.#keys.delete(name);
    this.#otherKeys.delete(name);
  }

  #put(key: EtcdKey): void {
    this.#leaseUses.set(key.lease, key.modRevision);
    const contends = this.#layout === 'key' || queueOf(key) === this.#name;
    if (contends && !this.#keys.has(key.key)) this.#arrivals.push(key);
    (contends ? this.#keys : this.#otherKeys).set(key.key, key);
  }

  /** The oldest contenders. One transaction can create several. */
  #oldest(): readonly EtcdKey[] {
    const oldest: EtcdKey[] = [];
    for (let at = this.#head; ; at += 1) {
      const arrival = this.#arrivals[at];
      if (arrival === undefined || arrival.createRevision > (oldest[0] ?? arrival).createRevision)
        return oldest;
      const key = this.#keys.get(arrival.key);
      if (key?.createRevision === arrival.createRevision) oldest.push(key);
      else if (oldest.length === 0) this.#head = at + 1;
    }
  }

  #holderNow(): EtcdKey | undefined {
    const [otherKey] = this.#otherKeys.values();
    const keys = this.#oldest();
    const record = { system: 'etcd', name: this.#name, keys, otherKey } as const;
    // Without another key, the convention makes no difference.
    return holderOf(record, otherKey && recognize(record, () => false, this.#conventions));
  }

  #settle(revision: bigint): void {
    const before = this.#holder;
    const now = this.#holderNow();
    this.#holder = now;
    if (before === undefined || (now !== undefined && isSameHold(before, now))) return;
    const there = this.#keys.get(before.key);
    const replaced = there?.createRevision === before.createRevision;
    const how = replaced ? 'replaced' : 'deleted';
    this.#past.push(this.#toHold(before, { how, revision }));
  }

  #toHold(key: EtcdKey, ended: PastHold['ended']): PastHold {
    const record = { system: 'etcd', name: this.#name, keys: [key] } as const;
    const convention = recognize(record, () => false, this.#conventions)?.convention ?? plainEtcd;
    const owner = valueOf(convention.decode(record).holders)?.[0]?.owner ?? stringToText('');
    const { createRevision, lease } = key;
    const previous = this.#past.at(-1);
    const isRewrite = previous?.key === key.key && previous.createRevision === createRevision;
    return { key: key.key, owner, createRevision, lease, ended, isRewrite };
  }
}

/** A holder can change its value or its lease, but not both. Without a lease, the value identifies it. */
function isSameHold(a: EtcdKey, b: EtcdKey): boolean {
  if (a.key !== b.key || a.createRevision !== b.createRevision) return false;
  return a.value === b.value || (a.lease === b.lease && a.lease !== 0n);
}
