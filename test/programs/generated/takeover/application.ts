/** Writes a generated job as an application that `fencepost run core` can run. */
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { stringify } from 'yaml';
import { lockKey, type Job } from './job.ts';
import { serialName } from './model.ts';
import { perlScript } from './perl.ts';
import { schemaText, violatingRowsQuery } from './sql.ts';

/** With one lock server, only the pause applies. */
export type LockServers = 1 | 3;

/** @returns the path of the application file */
export function writeJob(job: Job, lockServers: LockServers, folder: string): string {
  const file = {
    version: 1,
    name: `seed-${job.seed}`,
    app: {
      command: ['perl', 'job.pl'],
      env: { LOCK: '${lock.host}:${lock.port}', DB: '${db.host}:${db.port}' },
    },
    lock: { system: 'redis', name: lockKey, members: lockServers },
    dependencies: { db: { type: 'postgres' } },
    prepare: [{ sql: { on: 'db', file: 'schema.sql' } }],
    invariants: [
      { serial: { name: serialName, ignore: job.ignored } },
      ...job.invariants.map((one) => ({
        sql: { name: one.name, on: 'db', query: violatingRowsQuery(one), rows: 0 },
      })),
    ],
  };
  mkdirSync(folder, { recursive: true });
  copyFileSync(new URL('clients.pl', import.meta.url), join(folder, 'clients.pl'));
  writeFileSync(join(folder, 'job.pl'), perlScript(job));
  writeFileSync(join(folder, 'schema.sql'), schemaText(job.tables));
  writeFileSync(join(folder, 'app.yaml'), stringify(file));
  return join(folder, 'app.yaml');
}
