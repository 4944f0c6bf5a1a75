/** The ways in which applications claim rows, and tables that only look alike. */
import { inSeconds } from './database.ts';

const ago = (seconds: number) => inSeconds(-seconds);
export const [hours, days] = [ago(3 * 3600), ago(2 * 86_400)];

export const exportsTable = `CREATE TABLE exports (id int PRIMARY KEY, status varchar(20) NOT NULL, locked_by text, started_at timestamptz, finished_at timestamptz, api_token text, params text);
    INSERT INTO exports VALUES (1, 'done', 'w-1', ${ago(100)}, ${ago(60)}, NULL, NULL), (2, 'queued', NULL, NULL, NULL, NULL, NULL),
      (3, 'running', 'w-1', ${hours}, NULL, 'hunter2', '{"password": "hunter3"}'), (4, 'running', 'w-2', ${ago(5)}, NULL, NULL, NULL)`;

export const cronTable = `CREATE TABLE cron_task (id int PRIMARY KEY, name varchar(20), laststart int, lastend int, status int);
  INSERT INTO cron_task VALUES (1, 'Import', 1598500000, 0, 2), (2, 'Disabled', NULL, NULL, 0)`;

/** Without values, the row is deleted. */
export const claimedRows: readonly (readonly [name: string, set: string[], schema: string])[] = [
  ['exports:3', ['status=queued', 'locked_by=NULL', 'started_at=NULL'], exportsTable],
  [
    'task_record:1',
    ['lockedAt=NULL'],
    `CREATE TABLE task_record (id int PRIMARY KEY, "taskId" varchar(50) UNIQUE NOT NULL, "lockedAt" timestamp);
      INSERT INTO task_record VALUES (1, 'clean', ${days})`,
  ],
  [
    'work:1',
    ['status=queued', 'manager_id=NULL'],
    `CREATE TABLE work (id int PRIMARY KEY, status varchar(9) NOT NULL DEFAULT 'queued', manager_id text, heartbeat timestamptz);
      INSERT INTO work VALUES (1, 'picked', 'a', ${days}), (2, 'picked', 'b', ${ago(1)})`,
  ],
  [
    'wp_options:core_updater.lock',
    [],
    `CREATE TABLE wp_options (option_id int PRIMARY KEY, option_name varchar(191) UNIQUE, option_value text);
      INSERT INTO wp_options VALUES (1, 'siteurl', 'https://example.com'), (2, 'core_updater.lock', '1598500000'), (3, 'widget_block', '1')`,
  ],
  [
    'task_instance:a/b/c',
    ['start_date=NULL', 'state=0'],
    `CREATE TABLE task_instance (dag varchar(9), task varchar(9), state int, start_date timestamptz, end_date timestamptz, PRIMARY KEY (dag, task));
      INSERT INTO task_instance VALUES ('a/b', 'c', 1, ${hours}, NULL), ('a', 'd', 0, NULL, NULL), ('a', 'e', 2, ${ago(9)}, ${ago(5)})`,
  ],
  [
    'bundle:0xaa',
    ['state=staged'],
    `CREATE TABLE bundle (uuid varchar(9) PRIMARY KEY, state text);
      INSERT INTO bundle VALUES ('0xaa', 'starting'), ('0xab', 'staged'), ('0xac', 'ready'), ('0xad', 'ready');
      ALTER TABLE bundle ADD updated_at timestamptz; UPDATE bundle SET updated_at = ${hours}`,
  ],
  [
    'node_assignments:a',
    ['node_id=NULL'],
    `CREATE TABLE node_assignments (id varchar(9) PRIMARY KEY, node_id text, started timestamptz);
      INSERT INTO node_assignments VALUES ('a', 'n1', ${days})`,
  ],
  [
    'settings:import_running',
    ['value=false'],
    `CREATE TABLE settings (name varchar(50) PRIMARY KEY, value text); INSERT INTO settings VALUES ('import_running', 'true')`,
  ],
  [
    'deploy_state:',
    ['is_running=0'],
    'CREATE TABLE deploy_state (is_running int); INSERT INTO deploy_state VALUES (1)',
  ],
  [
    'app_locks:mail',
    [],
    `CREATE TABLE app_locks (name varchar(9) PRIMARY KEY, created_at timestamptz); INSERT INTO app_locks VALUES ('mail', ${hours})`,
  ],
  [
    'task_runs:1',
    ['status=cancelled', 'lock_version=5'],
    `CREATE TABLE task_runs (id int PRIMARY KEY, status text, started_at timestamptz, time_running float, lock_version int);
      INSERT INTO task_runs VALUES (1, 'cancelling', ${hours}, 60, 4), (2, 'cancelled', ${days}, 60, 4), (3, 'enqueued', NULL, 0, 0), (4, 'paused', ${days}, 9, 1);
      ALTER TABLE task_runs ADD ended_at timestamptz`,
  ],
  [
    'jobs:1',
    ['workername=NULL'],
    `CREATE TABLE jobs (id int PRIMARY KEY, state text, createdat timestamptz, startedat timestamptz, workername text);
      INSERT INTO jobs VALUES (1, 'pending', ${days}, NULL, 'w-1'), (2, 'pending', ${days}, NULL, NULL)`,
  ],
  [
    'act_job:1',
    ['lock_owner_=NULL', 'lock_exp_time_=NULL'],
    `CREATE TABLE act_job (id_ int PRIMARY KEY, lock_owner_ text, lock_exp_time_ timestamptz);
      INSERT INTO act_job VALUES (1, 'w-1', ${inSeconds(3600)}), (2, NULL, NULL)`,
  ],
  [
    'ibislock:a',
    [],
    `CREATE TABLE ibislock (objectid varchar(9) PRIMARY KEY, host text, creationdate timestamptz, expirydate timestamptz);
      INSERT INTO ibislock VALUES ('a', 'node-1', ${days}, ${hours})`,
  ],
  [
    'scheduled_task:1',
    ['status=scheduled'],
    `CREATE TABLE scheduled_task (id int PRIMARY KEY, status text, created_at timestamptz, updated_at timestamptz, next_run timestamptz);
      INSERT INTO scheduled_task VALUES (1, 'running', ${days}, ${hours}, NULL), (2, 'skipped', ${days}, ${hours}, NULL), (3, 'scheduled', ${days}, NULL, NULL)`,
  ],
  [
    'scheduler_task:1',
    ['started_at=NULL', 'status_id=10'],
    `CREATE TABLE scheduler_task (id int PRIMARY KEY, status_id int, started_at timestamptz, last_run timestamptz, next_run timestamptz);
      INSERT INTO scheduler_task VALUES (1, 30, ${hours}, ${days}, NULL), (2, 10, NULL, ${days}, NULL)`,
  ],
  [
    'cron_operation:1',
    ['running=0'],
    `CREATE TABLE cron_operation (id int PRIMARY KEY, time_launch timestamptz, running char(1));
      INSERT INTO cron_operation VALUES (1, ${days}, '1'), (2, ${days}, '0'), (3, ${ago(1)}, '1')`,
  ],

  [
    'cron_task:1',
    ['status=1', 'lastend=1598500000'],
    `${cronTable}, (3, 'Mail', 1598500000, 1598500002, 1)`,
  ],
  [
    'schedules:a',
    ['lastFinishedAt=now'],
    `CREATE TABLE schedules (name varchar(9) PRIMARY KEY, "lastStartedAt" timestamptz, "lastFinishedAt" timestamptz);
      INSERT INTO schedules VALUES ('a', ${hours}, ${days}), ('b', ${ago(9000)}, ${ago(8990)}), ('c', NULL, NULL)`,
  ],
  [
    'app_migrations:0',
    [],
    `CREATE TABLE app_migrations (id varchar(36) PRIMARY KEY, script varchar(64), installedon varchar(29));
      INSERT INTO app_migrations VALUES ('0', 'TABLE LOCKER', '2020-09-20T10:00:00.123456Z'), ('1', 'v001__create_lock.sql', '2020-01-05T10:00:00')`,
  ],
  [
    'schema_history:__lock__',
    [],
    `CREATE TABLE schema_history (version varchar(20) PRIMARY KEY); INSERT INTO schema_history VALUES ('__lock__'), ('0007_lock')`,
  ],
  [
    'appconfig:core/cron_lock',
    [],
    `CREATE TABLE appconfig (appid varchar(9), configkey varchar(20), configvalue text, PRIMARY KEY (appid, configkey));
      INSERT INTO appconfig VALUES ('core', 'cron_lock', '1598500000'), ('mail', 'cron_lock', '0'), ('core', 'lock_timeout', '1')`,
  ],
  [
    'feeds:1',
    ['isSyncing=N'],
    `CREATE TABLE feeds (id int PRIMARY KEY, "isSyncing" char(1) NOT NULL, "updatedAt" text);
      INSERT INTO feeds VALUES (1, 'Y', '2020-09-20 10:00:00')`,
  ],
  [
    'mirrors:1',
    ['syncing_since=0'],
    `CREATE TABLE mirrors (id int PRIMARY KEY, syncing_since bigint NOT NULL); INSERT INTO mirrors VALUES (1, 1598500000000)`,
  ],
  [
    'reports:1',
    ['status=NEW'],
    `CREATE TABLE reports (id int PRIMARY KEY, status enum('NEW', 'IN_PROGRESS', 'ERROR'), updated_at timestamptz);
      INSERT INTO reports VALUES (1, 'IN_PROGRESS', ${hours})`,
  ],
  [
    'batches:1',
    ['start_time=NULL', 'status=W'],
    `CREATE TABLE batches (id int PRIMARY KEY, status char(1), start_time bigint, end_time bigint);
      INSERT INTO batches VALUES (1, 'R', 1598500000000, NULL), (2, 'W', NULL, NULL)`,
  ],
  [
    'mailboxes:1',
    ['locked_until=0'],
    `CREATE TABLE mailboxes (id int PRIMARY KEY, locked_until bigint NOT NULL);
      INSERT INTO mailboxes VALUES (1, 9999999999), (2, 0), (3, 1598500000), (4, ${Math.round(Date.now() / 1000) + 300})`,
  ],
  [
    'sources:1',
    ['lock_time=NULL'],
    `CREATE TABLE sources (id int PRIMARY KEY, lock_time bigint); INSERT INTO sources VALUES (1, 9223372036854775807), (2, NULL)`,
  ],
  [
    'sync_state:7/mail',
    ['busy=0'],
    `CREATE TABLE sync_state (tenant_id int NOT NULL, name varchar(9) NOT NULL, busy smallint);
      INSERT INTO sync_state VALUES (7, 'mail', 1), (7, 'files', 0)`,
  ],
];

export const lookalikes = `
      CREATE TABLE orders (id int PRIMARY KEY, status text, updated_at timestamptz);
      INSERT INTO orders VALUES (1, 'pending', ${days}), (2, 'processing', ${days});
      CREATE TABLE subscriptions (id int PRIMARY KEY, state text, started_at timestamptz, ended_at timestamptz);
      INSERT INTO subscriptions VALUES (1, 'active', ${days}, NULL);
      CREATE TABLE admins (id int PRIMARY KEY, failed_attempts int, locked_at timestamptz);
      INSERT INTO admins VALUES (1, 5, ${days});
      CREATE TABLE topics (id int PRIMARY KEY, status text, locked_by text, locked_at timestamptz);
      INSERT INTO topics VALUES (1, 'in_progress', 'alice', ${days});
      CREATE TABLE job_log (id int PRIMARY KEY, status text, created timestamptz);
      INSERT INTO job_log VALUES (1, 'running', ${days});
      CREATE TABLE backups (id int PRIMARY KEY, status text, started_at timestamptz, ended_at timestamptz);
      INSERT INTO backups VALUES (1, 'running', ${hours}, NULL), (2, 'done', ${days}, ${hours});
      CREATE TABLE payments (id int PRIMARY KEY, status int, started int, finished int, error text);
      INSERT INTO payments VALUES (1, 2, 1598500000, 0, NULL);
      CREATE TABLE users (id int PRIMARY KEY, "isLocked" char(1), "lockedBy" text, "lockedAt" text);
      INSERT INTO users VALUES (1, 'Y', 'admin', '2020-09-20 10:00:00');
      CREATE TABLE rooms (id int PRIMARY KEY, building int, locked boolean); INSERT INTO rooms VALUES (1, 4, TRUE);
      CREATE TABLE migrations (id int PRIMARY KEY, name text, applied timestamptz);
      INSERT INTO migrations VALUES (1, '0002_lock', ${days}), (2, 'CreateLock', ${days}), (3, 'add_locked_to_jobs', ${days});
      CREATE TABLE postmeta (id int PRIMARY KEY, meta_key text, meta_value text);
      INSERT INTO postmeta VALUES (1, '_edit_lock', '1598500000:1'), (2, 'order_status', 'processing'), (3, 'state', 'Wyoming');
      CREATE TABLE sales_status (id int PRIMARY KEY, sales_status text, created_at timestamptz);
      INSERT INTO sales_status VALUES (1, 'NEW', ${days}), (2, 'PROCESSING', ${days});
      CREATE TABLE shipments (id int PRIMARY KEY, picked_by text, picked_at timestamptz);
      INSERT INTO shipments VALUES (1, 'picker-7', ${days});
      CREATE TABLE parcels (id int PRIMARY KEY, status text, picked_by text, picked_at timestamptz);
      INSERT INTO parcels VALUES (1, 'shipped', 'emp12', ${days});
      CREATE TABLE addresses (id int PRIMARY KEY, state text); INSERT INTO addresses VALUES (1, 'Ohio')`;
