/** What the tracker follows if a test has no lock service, or the program takes no known lock. */
import type { LockStore } from '../services.ts';
import type { LockScope } from './grant.ts';

export const emptyStore: LockStore = {
  nameOf: (record) => record,
  find: () => Promise.resolve([]),
  read: () => Promise.resolve([]),
  end: () => Promise.resolve(),
};

export function joinScopes(scopes: readonly LockScope[]): LockScope {
  return {
    records: [...new Set(scopes.flatMap(({ records }) => records))],
    includes: (record) => scopes.some((scope) => scope.includes(record)),
    isLock: (record, expires) => scopes.some((scope) => scope.isLock(record, expires)),
    undeclared: scopes.some(({ undeclared }) => undeclared),
    guessed: scopes.some(({ guessed }) => guessed),
  };
}
