/** Derives a lock store from another. */
import type { LockStore } from './services.ts';

/** The other methods stay those of `store`, which may be an instance of a class. */
export function withOverrides(store: LockStore, overrides: Partial<LockStore>): LockStore {
  return new Proxy(store, {
    get(_, name: keyof LockStore): unknown {
      const member: unknown = Reflect.get(name in overrides ? overrides : store, name);
      return typeof member === 'function' ? member.bind(store) : member;
    },
  });
}
