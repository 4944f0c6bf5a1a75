import { tableConvention, type SqlConvention, type TableDescription } from './lease-table.ts';

export const sessionLockId = 'session-lock';

export const partialMigration =
  'the migration may be partly applied: check the schema before you run it again';

const spring = {
  table: ['int_lock', '*lock'],
  'time-zone': 'utc',
  clock: 'client',
  release: 'delete',
  usual: { names: ['int_lock', '*_int_lock'], otherColumns: ['created_date'] },
} as const;

const pgBoss = {
  table: ['pgboss.job', 'job'],
  values: { held: 'active', free: 'retry' },
  clock: 'database',
  isQueue: true,
  'never-release': 'pg-boss retries the job when its time is up; to end it sooner, call fail()',
} as const;
const pgBossColumns = {
  name: ['name', 'id'],
  held: 'state',
  acquired: 'started_on',
  version: 'retry_count',
};

/** The first description that fits a table applies. */
const tables: readonly TableDescription[] = [
  {
    name: 'shedlock',
    title: 'ShedLock',
    table: ['shedlock', '*'],
    columns: { name: ['name'], owner: 'locked_by', expiry: 'lock_until', acquired: 'locked_at' },
    usual: { names: ['*shedlock*', '*shed_lock*'] },
    // A running process never inserts a row again once it has seen it.
    release: 'expire',
  },
  {
    name: 'liquibase',
    title: 'Liquibase migration lock',
    table: ['databasechangeloglock', '*'],
    // LOCKGRANTED is in the time zone of the JVM.
    columns: { name: ['id'], held: 'locked', owner: 'lockedby', acquired: 'lockgranted' },
    usual: { names: ['*changeloglock*', '*changelog_lock*', '*change_log_lock*'] },
    migration: true,
    // Keycloak adds two rows, and locks them with SELECT FOR UPDATE.
    allowsExtraRows: true,
  },
  {
    name: 'knex',
    title: 'Knex migration lock',
    table: ['knex_migrations_lock', '*_lock'],
    columns: { name: ['index'], held: 'is_locked' },
    usual: { names: ['*migration*_lock', 'knex*_lock'] },
    migration: true,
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
    ...pgBoss,
    name: 'pg-boss',
    title: 'pg-boss job',
    columns: { ...pgBossColumns, lease: 'expire_seconds' },
  },
  {
    ...pgBoss,
    name: 'pg-boss-10',
    title: 'pg-boss job (version 10)',
    columns: { ...pgBossColumns, lease: 'expire_in' },
  },
  {
    name: 'graphile-worker',
    title: 'Graphile Worker job',
    table: ['_private_jobs'],
    columns: { name: ['id'], owner: 'locked_by', acquired: 'locked_at', version: 'attempts' },
    lease: 4 * 3_600_000,
    clock: 'database',
    isQueue: true,
    'never-release': 'a job can also lock its queue; call force_unlock_workers() to release both',
  },
  {
    name: 'procrastinate',
    title: 'Procrastinate job',
    table: ['*procrastinate_jobs'],
    columns: { name: ['id'], held: 'status', owner: 'worker_id', heartbeat: 'last_heartbeat' },
    values: { held: 'doing', free: 'todo' },
    owners: { table: 'procrastinate_workers', owner: 'id' },
    clock: 'database',
    isQueue: true,
    'never-release': 'Procrastinate also counts attempts and locks; call retry_job() instead',
  },
  {
    name: 'quartz',
    title: 'Quartz job execution',
    table: ['qrtz_fired_triggers', '*fired_triggers'],
    columns: {
      name: ['sched_name', 'job_group', 'job_name'],
      held: 'state',
      owner: 'instance_name',
      acquired: 'fired_time',
      heartbeat: 'last_checkin_time',
      lease: 'checkin_interval',
    },
    values: { held: 'EXECUTING', free: 'ACQUIRED' },
    owners: { table: '*scheduler_state', owner: 'instance_name' },
    lease: 7500,
    'lease-unit': 'ms',
    clock: 'client',
    isQueue: true,
  },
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
      recognises: 'an advisory lock or GET_LOCK name that a session holds',
    },
    ...tables.map((table) => tableConvention(system, forSystem(system, table))),
  ];
}
