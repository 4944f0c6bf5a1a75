/** Application files for the shell jobs in test/programs/apps/orderings. */
import { fixture } from '../../helpers/app-harness.ts';

export const chargedOnce = {
  'at-most-once': { name: 'charged-once', on: 'psp', request: 'POST /charges' },
};

export function redisJob(name: string, leaseMs: number, app: object = {}) {
  return {
    version: 1,
    name,
    app: {
      command: ['sh', fixture(`orderings/${name}.sh`)],
      env: { LOCK_URL: '${lock.url}', PSP_URL: '${psp.url}', LEASE_MS: leaseMs },
      ...app,
    },
    lock: { system: 'redis', name: 'lock:job' },
    dependencies: { psp: { type: 'http' } },
    invariants: [chargedOnce],
  };
}

export function sqlJob(name: string, leaseMs: number, invariant: object = chargedOnce) {
  const job = redisJob(name, leaseMs);
  const ignore = ['account.fence', 'invoice.claimed_at', 'fence:job'];
  return {
    ...job,
    app: { ...job.app, env: { ...job.app.env, DB_URL: '${db.url}' } },
    dependencies: { psp: { type: 'http', optional: true }, db: { type: 'postgres' } },
    prepare: [{ sql: { on: 'db', file: fixture('orderings/schema.sql') } }],
    invariants: [invariant, { serial: { name: 'same-as-serial', ignore } }],
  };
}
