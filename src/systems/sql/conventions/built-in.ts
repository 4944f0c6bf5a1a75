import { shedLockKeepAlive } from '../../../locks/conventions/renewal.ts';
import { jobTables } from './job-tables.ts';
import { tableConvention, type SqlConvention, type TableDescription } from './lease-table.ts';
import { migrationTables } from './migration-tables.ts';

export const sessionLockId = 'session-lock';

export const blockerConvention = { id: 'blocker', title: 'blocking session' } as const;

export const partialMigration =
  'the migration may be partly applied: check the schema before you run it again';

const spring = {
  table: ['int_lock', '*lock'],
  'time-zone': 'utc',
  clock: 'client',
  release: 'delete',
  usual: { names: ['int_lock', '*_int_lock'], otherColumns: ['created_date'] },
} as const;

/** The first description that fits a table applies. */
const tables: readonly TableDescription[] = [
  {
    name: 'shedlock',
    title: 'ShedLock',
    renewal: shedLockKeepAlive,
    table: ['shedlock', '*'],
    columns: { name: ['name'], owner: 'locked_by', expiry: 'lock_until', acquired: 'locked_at' },
    usual: { names: ['*shedlock*', '*shed_lock*'] },
    // A running process never inserts a row again once it has seen it.
    release: 'expire',
  },
  {
    ...spring,
    name: 'spring-integration',
    title: 'Spring Integration JDBC lock',
    columns: { name: ['region', 'lock_key'], owner: 'client_id', expiry: 'expired_after' },
  },
  {
    ...spring,
    name: 'spring-integration-6',
    title: 'Spring Integration JDBC lock (before 7.0)',
    columns: { name: ['region', 'lock_key'], owner: 'client_id', heartbeat: 'created_date' },
  },
  {
    name: 'db-scheduler',
    title: 'db-scheduler execution',
    table: ['scheduled_tasks', '*'],
    // The version is no fence: replacing an execution resets it.
    columns: {
      name: ['task_name', 'task_instance'],
      held: 'picked',
      owner: 'picked_by',
      heartbeat: 'last_heartbeat',
      version: 'version',
    },
    usual: {
      names: ['*scheduled_tasks'],
      otherColumns: [
        'task_data',
        'execution_time',
        'last_success',
        'last_failure',
        'consecutive_failures',
        'priority',
      ],
    },
    clock: 'client',
    recovery: [
      {
        set: {
          picked: 'FALSE',
          picked_by: 'NULL',
          last_heartbeat: 'NULL',
          version: '{version} + 1',
          execution_time: '{now}',
          last_failure: '{now}',
          consecutive_failures: 'COALESCE({consecutive_failures}, 0) + 1',
        },
      },
    ],
    warnings: ['another scheduler will run the task again'],
  },
  {
    name: 'laravel',
    title: 'Laravel database lock',
    table: ['cache_locks', '*lock*'],
    columns: { name: ['key'], owner: 'owner', expiry: 'expiration' },
    usual: { names: ['*cache_locks'] },
    clock: 'client',
    release: 'delete',
    'unique-owner': true,
  },
  {
    name: 'symfony-lock',
    title: 'Symfony Lock',
    table: ['lock_keys', '*'],
    columns: { name: ['key_id'], owner: 'key_token', expiry: 'key_expiration' },
    usual: { names: ['*lock_keys'] },
    clock: 'database',
    release: 'delete',
    'unique-owner': true,
  },
  {
    name: 'hangfire',
    title: 'Hangfire lock',
    table: ['hangfire.lock', 'lock'],
    columns: { name: ['resource'], acquired: 'acquired' },
    usual: { names: ['lock'], otherColumns: ['updatecount'] },
    'row-is-lock': true,
    lease: 600_000,
    'time-zone': 'utc',
    clock: 'client',
  },
  ...migrationTables,
  ...jobTables,
];

/** MySQL's driver sends a time without its zone, even for a TIMESTAMP column. */
const mysqlZones: Readonly<Record<string, string>> = {
  // By default, the local time of the JVM.
  shedlock: 'unknown',
  'db-scheduler': 'utc',
};

function forSystem(system: string, table: TableDescription): TableDescription {
  const zone = system === 'mysql' ? mysqlZones[table.name] : undefined;
  return zone === undefined ? table : { ...table, 'time-zone': zone };
}

export function builtInConventions(system: string): readonly SqlConvention[] {
  return [
    {
      id: sessionLockId,
      title: 'session lock',
      system,
      renewal: 'never',
      recognises: 'an advisory lock or GET_LOCK name that a session holds',
    },
    {
      ...blockerConvention,
      system,
      renewal: 'never',
      recognises: 'a session that others wait for, on a row, table or metadata lock',
      isReplaceable: true,
    },
    ...tables.map((table) => tableConvention(system, forSystem(system, table))),
  ];
}
