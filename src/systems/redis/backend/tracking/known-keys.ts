/** What a watch has learned about keys: the lock that each belongs to, or that it holds data. */
import { createLRU } from 'lru.min';
import type { LockRef, LockSnapshot } from '../../../../locks/model/lock.ts';
import type { Text } from '../../../../base/domain/text.ts';
import type { RedisConvention } from '../../conventions/types.ts';
import type { RereadKey } from '../list.ts';
import { ownerOfHelper, type RedisConventions } from '../../conventions/recognize.ts';

interface KnownLock {
  readonly ref: LockRef;
  readonly hasQueue: boolean;
}

const maxKeys = 20_000;
/** Many names are used for only one grant. */
const maxFreeKeys = 2000;
/** A key that held data at this many reads is ignored for a time. A lock may take two writes. */
const data = { reads: 3, ignoredMs: 5000 };

export class KnownKeys {
  readonly #conventions: RedisConventions;
  /** The few conventions that can tell something from a key's name. */
  readonly #byName: Pick<RedisConventions, 'all' | 'every'>;
  readonly #locks = createLRU<Text, KnownLock>({ max: maxKeys });
  readonly #free = createLRU<Text, KnownLock>({ max: maxFreeKeys });
  /** By lock name, the key if it is a different one. */
  readonly #derived = createLRU<Text, Text>({ max: maxKeys });
  readonly #data = createLRU<Text, { reads: number; atMs: number }>({ max: maxKeys });

  constructor(conventions: RedisConventions) {
    this.#conventions = conventions;
    this.#byName = {
      every: conventions.every.filter((one) => one.helperOf !== undefined),
      all: conventions.all.filter(
        (one) => one.nameOf !== undefined || one.fieldLocks !== undefined,
      ),
    };
  }

  /** @returns the lock's key, or undefined if the lock is a field of a hash */
  addLock({ ref, helpers }: LockSnapshot): Text | undefined {
    const key = this.#keyOf(ref);
    const hasQueue = helpers.some((helper) =>
      ownerOfHelper(helper, this.#conventions)?.convention.outlives?.(helper),
    );
    this.#locks.set(key, { ref, hasQueue });
    this.#data.delete(key);
    if (key !== ref.name) this.#derived.set(ref.name, key);
    return this.#conventionOf(ref)?.fieldLocks === undefined ? key : undefined;
  }

  addData(key: Text): void {
    this.#data.set(key, { reads: (this.#data.get(key)?.reads ?? 0) + 1, atMs: performance.now() });
  }

  /** Notes that a key is gone, and returns whether it was a lock. */
  removeLock(key: Text): boolean {
    const known = this.#lockAt(key);
    if (known !== undefined && this.#locks.delete(key)) this.#free.set(key, known);
    return known !== undefined;
  }

  /** Notes that a key is gone, and returns whether it held data. */
  removeData(key: Text): boolean {
    return this.#data.delete(key);
  }

  /** The lock to read after a write to this key, and whether the key is that lock's own record. */
  affectedBy(key: Text): { readonly ref: LockRef; readonly isRecord: boolean } | undefined {
    const known = this.#lockAt(key);
    if (known !== undefined) return { ref: known.ref, isRecord: true };
    if (this.#holdsData(key)) return undefined;
    const helper = ownerOfHelper(key, this.#byName);
    if (helper !== undefined && helper.convention.outlives?.(key) !== true) return undefined;
    const isRecord =
      helper === undefined &&
      !this.#derived.has(key) &&
      this.#byName.all.every((one) => (one.nameOf?.(key) ?? key) === key);
    return { ref: { name: key }, isRecord };
  }

  /** The keys of all locks with this name, because those that a reread omits count as gone. */
  keysOf(ref: LockRef, isTracking: boolean): readonly RereadKey[] {
    const own = this.#keyOf(ref);
    const keys = new Set([own, this.#derived.get(ref.name) ?? own]);
    if (this.#lockAt(ref.name) !== undefined) keys.add(ref.name);
    return [...keys].map((key) => {
      const known = this.#lockAt(key);
      const mayLeaveQueue = !isTracking || known?.hasQueue === true;
      return { key, convention: (known?.ref ?? ref).convention, mayLeaveQueue };
    });
  }

  #lockAt(key: Text): KnownLock | undefined {
    return this.#locks.get(key) ?? this.#free.get(key);
  }

  #holdsData(key: Text): boolean {
    const { reads = 0, atMs = 0 } = this.#data.get(key) ?? {};
    if (reads >= data.reads && performance.now() - atMs < data.ignoredMs) return true;
    return this.#byName.all.some(({ fieldLocks }) => fieldLocks?.isHash(key));
  }

  #keyOf(ref: LockRef): Text {
    return this.#conventionOf(ref)?.keyOf?.(ref.name) ?? ref.name;
  }

  #conventionOf({ convention }: LockRef): RedisConvention | undefined {
    if (convention === undefined) return undefined;
    return this.#conventions.every.find(({ id }) => id === convention);
  }
}
