/** The lock rows and failure flags of migration tools. */
import { usuallyAfter } from '../../../locks/conventions/renewal.ts';
import type { TableDescription } from './lease-table.ts';

const failureFlag = { 'row-is-lock': true, isFailureFlag: true } as const;

export const migrationTables: readonly TableDescription[] = [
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
    // Knex never adds the column `index` to a table that an early version created.
    name: 'knex-legacy',
    title: 'Knex migration lock',
    table: ['knex_migrations_lock', '*migration*_lock'],
    columns: { name: ['is_locked'], held: 'is_locked' },
    usual: { names: ['*migration*_lock'] },
    migration: true,
  },
  {
    name: 'knex-migrator',
    title: 'Ghost migration lock',
    table: ['migrations_lock'],
    columns: { name: ['lock_key'], held: 'locked', acquired: 'acquired_at' },
    migration: true,
    missingRow: "INSERT INTO migrations_lock (lock_key, locked) VALUES ('km01', FALSE)",
    recovery: [{ set: { locked: 'FALSE', released_at: '{now}' } }],
  },
  {
    name: 'goose',
    renewal: usuallyAfter(1 / 6),
    title: 'goose migration lock',
    table: ['goose_lock', '*goose*lock*'],
    columns: {
      name: ['lock_id'],
      held: 'locked',
      owner: 'locked_by',
      acquired: 'locked_at',
      expiry: 'lease_expires_at',
    },
    clock: 'database',
    migration: true,
    allowsExtraRows: true,
    recovery: [
      {
        set: {
          locked: 'FALSE',
          locked_by: 'NULL',
          locked_at: 'NULL',
          lease_expires_at: 'NULL',
          updated_at: '{now}',
        },
      },
    ],
  },
  {
    name: 'yoyo',
    title: 'yoyo migration lock',
    table: ['yoyo_lock'],
    columns: { name: ['locked'], owner: 'pid', acquired: 'ctime' },
    'row-is-lock': true,
    'time-zone': 'utc',
    migration: true,
  },
  {
    name: 'bun',
    title: 'Bun migration lock',
    table: ['bun_migration_locks'],
    // Every grant inserts a row with a new ID.
    columns: { name: ['table_name'], version: 'id' },
    'row-is-lock': true,
    migration: true,
    allowsExtraRows: true,
  },
  {
    ...failureFlag,
    name: 'golang-migrate',
    title: 'golang-migrate dirty flag',
    table: ['*schema_migrations'],
    columns: { name: ['version'] },
    where: { dirty: true },
    'never-release':
      'golang-migrate is applying this version, or failed to; if it is not running, repair the schema, then run `migrate force` with this version if you completed the migration, or with the previous one if you undid it',
  },
  {
    ...failureFlag,
    name: 'flyway',
    title: 'Flyway failed migration',
    table: ['*flyway_schema_history', 'schema_version'],
    columns: { name: ['script'], owner: 'installed_by' },
    where: { success: false },
    'never-release':
      'this Flyway migration failed; undo its partial changes, then run `flyway repair`',
  },
  {
    ...failureFlag,
    name: 'prisma',
    title: 'Prisma failed migration',
    table: ['*_prisma_migrations'],
    columns: { name: ['migration_name'], acquired: 'started_at' },
    where: { finished_at: null, rolled_back_at: null },
    'never-release':
      'Prisma is applying this migration, or failed to; if it is not running, repair the schema, then run `prisma migrate resolve`',
  },
];
