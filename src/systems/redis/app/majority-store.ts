/** Reads a Redlock: its holder is the owner that a majority of the servers have. */
import { TargetError } from '../../../base/domain/errors.ts';
import type { LockEntry, LockStore } from '../../../chaos/services/services.ts';
import { majorityOf } from '../backend/topologies/redlock-votes.ts';

/** @param stores one for each server */
export function majorityStore(stores: readonly [LockStore, ...LockStore[]]): LockStore {
  const quorum = majorityOf(stores.length);
  // As for a client, a minority of the servers may be down.
  const onMajority = async <T>(send: (store: LockStore) => Promise<T>): Promise<T[]> => {
    const results = await Promise.allSettled(stores.map(send));
    const replies = results.flatMap((one) => (one.status === 'fulfilled' ? [one.value] : []));
    const errors = results.flatMap((one): unknown[] =>
      one.status === 'rejected' ? [one.reason] : [],
    );
    const isOutage = replies.length >= quorum && errors.every((one) => one instanceof TargetError);
    if (!isOutage) throw errors[0];
    return replies;
  };
  const fromAll = async <T>(read: (store: LockStore) => Promise<readonly T[]>): Promise<T[]> =>
    (await onMajority(read)).flat();
  return {
    nameOf: (record) => stores[0].nameOf(record),
    kindOf: (record, entry) => stores[0].kindOf?.(record, entry),
    find: async (pattern) => [...new Set(await fromAll((store) => store.find(pattern)))],
    async read(record) {
      const all = (await fromAll((store) => store.read(record))).sort(
        (a, b) => deadlineOf(b) - deadlineOf(a),
      );
      return all.flatMap((entry): readonly LockEntry[] => {
        const copies = all.filter(({ id }) => id === entry.id);
        if (copies[0] !== entry) return [];
        // The lock ends when the copy that completes its majority expires.
        return [copies[quorum - 1] ?? { ...entry, waiting: true, minority: true }];
      });
    },
    async prolong(...args) {
      await onMajority(async (store) => store.prolong?.(...args));
    },
    async end(...args) {
      await onMajority((store) => store.end(...args));
    },
  };
}

function deadlineOf({ expiresAtMs, ttlMs }: LockEntry): number {
  return expiresAtMs ?? ttlMs ?? Number.MAX_SAFE_INTEGER;
}
