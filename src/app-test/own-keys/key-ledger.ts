/**
 * Knows which keys on one of the user's lock servers belong to a test. A key does if it was absent
 * before the test wrote it, and every change since then came from a request of the test. The ledger
 * reads a key before and after each such request.
 */
import pLimit from 'p-limit';
import { ignoreExpected } from '../../base/domain/errors.ts';
import type { KeyAccess, KeyState, KeyUse } from '../../chaos/protocol/key-access.ts';
import { serviceTimeoutMs } from '../../chaos/services/services.ts';

/** Further keys are not followed, and stay as they are. */
const maxKeys = 20_000;
const maxParallelReads = 16;

/** A request that may change a key at any moment. */
interface OpenWrite {
  readonly isBlocking: boolean;
  readonly isDestination: boolean;
  /** If its reply is never seen, it explains no change after this time. */
  readonly untilMs: number;
}

interface Entry {
  isOwn: boolean;
  /** At the last read. Of another client's key, only its presence is read. */
  state: KeyState | 'present' | undefined;
  /** The earlier states to which a failover can return it. */
  readonly digests: Set<string>;
  readonly writes: Set<OpenWrite>;
}

export interface WriteOutcome {
  /** False if the reply proves that it changed nothing. */
  readonly mayHaveWritten: boolean;
  /** A key whose name the server chose. */
  readonly createdKey?: string | undefined;
}

export class KeyLedger {
  readonly access: KeyAccess;
  /** The keys of others that the test has written. */
  readonly writtenForeignKeys = new Set<string>();
  readonly #mayRollBack: boolean;
  readonly #entries = new Map<string, Entry>();
  readonly #exclusive = pLimit(1);

  /** @param mayRollBack a fault can make the servers lose their latest writes */
  constructor(access: KeyAccess, mayRollBack: boolean) {
    this.access = access;
    this.#mayRollBack = mayRollBack;
  }

  /** The keys of the test that existed at the last read. */
  get ownKeys(): ReadonlyMap<string, KeyState> {
    return new Map(
      [...this.#entries].flatMap(([key, { isOwn, state }]) =>
        isOwn && typeof state === 'object' ? [[key, state]] : [],
      ),
    );
  }

  isForeign(key: string): boolean {
    return this.#entries.get(key)?.isOwn === false;
  }

  /** Reads the key again, because another client may have written it since. */
  whoseIs(key: string): Promise<'own' | 'foreign' | 'absent'> {
    return this.#exclusive(async () => {
      const entry = this.#entries.get(key);
      if (entry?.isOwn !== true) return (await this.access.exists(key)) ? 'foreign' : 'absent';
      const wasPresent = entry.state !== undefined;
      await this.#read(key);
      if (this.isForeign(key)) return 'foreign';
      // A key of the test may have expired since the caller saw it.
      return wasPresent || entry.state !== undefined ? 'own' : 'absent';
    });
  }

  /** Call it before a request is forwarded, and its result before the reply is. Neither rejects for a server's failure. */
  async beginWrite(
    { written, affected = [], destination }: KeyUse,
    isBlocking = false,
  ): Promise<(outcome: WriteOutcome) => Promise<void>> {
    const keys = this.#withSideEffects(written, affected);
    const open = await this.#exclusive(async () => {
      await this.#readAll(keys).catch(ignoreExpected);
      return keys.map((key) => this.#open(key, { isBlocking, isDestination: key === destination }));
    });
    return ({ mayHaveWritten, createdKey }) =>
      this.#exclusive(async () => {
        if (!mayHaveWritten) for (const close of open) close();
        if (createdKey !== undefined) {
          this.#entries.set(createdKey, newEntry());
          open.push(this.#open(createdKey));
          keys.push(createdKey);
        }
        // After a failed read, the write stays open, so that it explains what the next read finds.
        const isRead = await this.#readAll(keys).then(() => true, ignoreExpected);
        if (isRead) for (const close of open) close();
        for (const key of mayHaveWritten ? written : [])
          if (this.isForeign(key)) this.writtenForeignKeys.add(key);
      });
  }

  /** Reads the keys of the test and `others` again. No other read happens until `work` has ended. */
  withCurrentKeys<T>(others: Iterable<string>, work: () => Promise<T>): Promise<T> {
    return this.#exclusive(async () => {
      const own = [...this.#entries].flatMap(([key, { isOwn }]) => (isOwn ? key : []));
      await this.#readAll([...own, ...others]);
      try {
        return await work();
      } finally {
        this.#forgetAbsentKeys();
      }
    });
  }

  /** Call it inside `withCurrentKeys`. @returns whether the key now is that copy, or without one is absent */
  async replace(key: string, copy?: Uint8Array): Promise<boolean> {
    const entry = this.#entries.get(key);
    if (entry?.isOwn !== true || entry.state === 'present') return false;
    const isReplaced = await this.access.replace(key, entry.state?.digest, copy);
    const keys = this.#withSideEffects([key]);
    const open = isReplaced ? keys.map((one) => this.#open(one)) : [];
    await this.#readAll(keys);
    for (const close of open) close();
    entry.digests.clear();
    return isReplaced || (copy === undefined && entry.state === undefined);
  }

  /** Adds the keys of the test whose state these writes change too. */
  #withSideEffects(written: readonly string[], affected: readonly string[] = []): string[] {
    const parents = written.flatMap((key) => this.access.parentOf?.(key) ?? []);
    const isOwn = (key: string): boolean => this.#entries.get(key)?.isOwn === true;
    return [...written, ...[...affected, ...parents].filter(isOwn)];
  }

  /** @returns the function that closes it */
  #open(key: string, { isBlocking = false, isDestination = false } = {}): () => void {
    const untilMs = isBlocking ? Infinity : performance.now() + serviceTimeoutMs;
    const write = { isBlocking, isDestination, untilMs };
    const writes = this.#entries.get(key)?.writes.add(write);
    return () => writes?.delete(write);
  }

  async #readAll(keys: readonly string[]): Promise<void> {
    await pLimit(maxParallelReads).map(new Set(keys), (key) => this.#read(key));
  }

  async #read(key: string): Promise<void> {
    const entry = this.#entries.get(key);
    if (entry?.isOwn === true) {
      this.#update(entry, await this.access.read(key));
      return;
    }
    if (entry === undefined && this.#entries.size >= maxKeys) return;
    const isPresent = await this.access.exists(key);
    // If the test has deleted another client's key, that client may still count on the name.
    const isGone = entry === undefined || (entry.state !== undefined && entry.writes.size === 0);
    const state = isPresent ? 'present' : undefined;
    this.#entries.set(key, { ...(entry ?? newEntry()), isOwn: !isPresent && isGone, state });
  }

  #update(entry: Entry, read: KeyState | 'too-large' | undefined): void {
    const before = typeof entry.state === 'object' ? entry.state : undefined;
    if (this.#mayRollBack && before !== undefined) entry.digests.add(before.digest);
    if (read === undefined || (read !== 'too-large' && isExplained(entry, before, read)))
      entry.state = read;
    else Object.assign(entry, { isOwn: false, state: 'present' });
  }

  #forgetAbsentKeys(): void {
    for (const [key, { isOwn, state, writes }] of this.#entries)
      if (isOwn && state === undefined && writes.size === 0) this.#entries.delete(key);
  }
}

function newEntry(): Entry {
  return { isOwn: true, state: undefined, digests: new Set(), writes: new Set() };
}

/** Whether the requests of the test account for the difference between two reads. */
function isExplained(entry: Entry, before: KeyState | undefined, after: KeyState): boolean {
  if (after.digest === before?.digest || entry.digests.has(after.digest)) return true;
  const { size = 0, version = 0 } = before ?? {};
  const open = [...entry.writes].filter(({ untilMs }) => untilMs > performance.now());
  const writeCount = open.filter(({ isBlocking }) => !isBlocking).length;
  if (writeCount > 0) return (after.version ?? 0) <= version + writeCount;
  // A blocking read can wait for long, and another client can add members meanwhile.
  return open.some(({ isDestination }) => isDestination || (after.size ?? 0) <= size);
}
