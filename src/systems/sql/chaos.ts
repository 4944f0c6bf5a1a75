/** The protocols that use the business database of a scenario. */
import type { ChaosSupport } from '../../chaos/protocol/support.ts';

export const chaos: ChaosSupport = {
  protocols: [
    {
      id: 'sql-lease',
      kinds: ['sql'],
      fenced: true,
      load: async () => (await import('./protocols/lease.ts')).sqlLease,
    },
    {
      id: 'none',
      kinds: ['sql'],
      fenced: true,
      load: async () => (await import('./protocols/lease.ts')).noLockAtAll,
    },
  ],
  dropRunSchema: async (url, run) =>
    (await import('./postgres/resource/database.ts')).dropPostgresRun(url, run),
};
