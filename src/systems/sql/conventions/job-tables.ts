/** The tables of job queues. A claimed job is a lock. */
import { usuallyAfter } from '../../../locks/conventions/renewal.ts';
import type { TableDescription } from './lease-table.ts';

const minuteMs = 60_000;
const hourMs = 60 * minuteMs;

const runsAgain = 'another worker will run the job again';
const lastAttempt = 'this was the last attempt, so the job will not run again';
const cancelled = 'the job was asked to stop, so it will not run again';

const job = { queue: true, warnings: [runsAgain] } as const;

const graphile = { lease: 4 * hourMs, clock: 'database', queue: true } as const;

/** `started_on` stays: only then does the next claim raise `retry_count`, which fences the old worker. */
const pgBossEnd = {
  heartbeat_on: 'NULL',
  output: `'{"value": {"message": "released by fencepost"}}'`,
};
const pgBoss = {
  table: ['pgboss.job', 'job'],
  values: { held: 'active', free: 'retry' },
  clock: 'database',
  queue: true,
  recovery: [
    {
      when: '{retry_count} >= {retry_limit} AND {dead_letter} IS NOT NULL',
      refusal:
        'this was the last attempt, and only pg-boss can move the job to its dead letter queue: let the job expire, or call boss.fail()',
    },
    {
      when: '{retry_count} >= {retry_limit}',
      set: { state: "'failed'", completed_on: '{now}', ...pgBossEnd },
      warning: lastAttempt,
    },
    {
      set: {
        state: "'retry'",
        start_after: "{now} + {retry_delay} * INTERVAL '1' SECOND",
        ...pgBossEnd,
      },
      warning: `${runsAgain}, after its retry delay`,
    },
  ],
} as const;
const pgBossColumns = {
  name: ['name', 'id'],
  held: 'state',
  acquired: 'started_on',
  version: 'retry_count',
};

/** The columns of Oban and River. */
const attemptColumns = {
  name: ['id'],
  held: 'state',
  owner: 'attempted_by',
  acquired: 'attempted_at',
  version: 'attempt',
};
const riverError = {
  errors:
    "array_append({errors}, jsonb_build_object('at', now(), 'attempt', {attempt}, 'error', 'released by fencepost', 'trace', ''))",
};

export const jobTables: readonly TableDescription[] = [
  {
    ...job,
    name: 'hangfire-job',
    title: 'Hangfire job',
    table: ['*.jobqueue'],
    columns: { name: ['id'], acquired: 'fetchedat' },
    usual: { names: ['jobqueue'], otherColumns: ['jobid', 'queue', 'updatecount'] },
    lease: 30 * minuteMs,
    'time-zone': 'utc',
    clock: 'database',
  },
  {
    ...job,
    name: 'delayed-job',
    title: 'Delayed Job',
    table: ['*delayed_jobs'],
    columns: { name: ['id'], owner: 'locked_by', acquired: 'locked_at' },
    // A job that has failed for good keeps its owner.
    where: { failed_at: null },
    lease: 4 * hourMs,
    'time-zone': 'utc',
    clock: 'client',
  },
  {
    ...job,
    name: 'laravel-queue',
    title: 'Laravel queue job',
    table: ['*jobs'],
    columns: { name: ['id'], acquired: 'reserved_at', version: 'attempts' },
    usual: { names: ['*jobs'], otherColumns: ['queue', 'payload', 'available_at', 'created_at'] },
    recovery: [{ set: { reserved_at: 'NULL' } }],
    lease: 90_000,
    renewal: 'never',
    clock: 'client',
    warnings: ['another worker will run the job again, or fail it if it has no attempts left'],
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
    ...graphile,
    name: 'graphile-worker',
    title: 'Graphile Worker job',
    table: ['_private_jobs', 'graphile_worker.jobs'],
    columns: { name: ['id'], owner: 'locked_by', acquired: 'locked_at', version: 'attempts' },
    recovery: [
      { set: { locked_by: 'NULL', locked_at: 'NULL', run_at: 'GREATEST({run_at}, {now})' } },
    ],
    warnings: [
      'another worker will run the job again, if it has attempts left',
      'if the job is in a named queue, also release the lock of that queue',
    ],
  },
  {
    ...graphile,
    name: 'graphile-worker-queue',
    title: 'Graphile Worker queue',
    table: ['_private_job_queues', 'graphile_worker.job_queues'],
    columns: { name: ['queue_name'], owner: 'locked_by', acquired: 'locked_at' },
    warnings: ["release the owner's job first, or the next job of the queue will run before it"],
  },
  {
    name: 'procrastinate',
    renewal: usuallyAfter(1 / 3),
    title: 'Procrastinate job',
    table: ['*procrastinate_jobs'],
    columns: {
      name: ['id'],
      held: 'status',
      owner: 'worker_id',
      heartbeat: 'last_heartbeat',
      version: 'attempts',
    },
    values: { held: 'doing', free: 'todo' },
    owners: { table: 'procrastinate_workers', owner: 'id' },
    clock: 'database',
    release: 'clear',
    queue: true,
    recovery: [
      { when: '{abort_requested}', set: { status: "'failed'" }, warning: cancelled },
      {
        set: { status: "'todo'", attempts: '{attempts} + 1', scheduled_at: '{now}' },
        warning: `${runsAgain}; if a waiting job has the same queueing_lock, the server refuses the release; then end this job with: SELECT procrastinate_finish_job_v1(ID, 'failed', false)`,
      },
    ],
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
    queue: true,
  },
  {
    name: 'quartz-trigger',
    title: 'Quartz trigger',
    table: ['*triggers'],
    columns: {
      name: ['sched_name', 'trigger_group', 'trigger_name'],
      held: 'trigger_state',
      version: 'prev_fire_time',
    },
    values: { held: ['ACQUIRED', 'BLOCKED', 'PAUSED_BLOCKED'], free: 'WAITING' },
    // Quartz writes both rows in one transaction.
    unless: {
      table: '*fired_triggers',
      matches:
        'o.sched_name = t.sched_name AND ((o.job_group = t.job_group AND o.job_name = t.job_name) OR (o.trigger_group = t.trigger_group AND o.trigger_name = t.trigger_name))',
      note: 'the trigger is acquired or blocked, but no node is running its job, so it will not fire again',
    },
    queue: true,
    isFailureFlag: true,
    recovery: [
      { when: "{trigger_state} = 'PAUSED_BLOCKED'", set: { trigger_state: "'PAUSED'" } },
      {
        set: { trigger_state: "'WAITING'" },
        warning: 'the trigger will fire by its misfire policy',
      },
    ],
  },
  {
    name: 'oban',
    title: 'Oban job',
    table: ['*oban_jobs'],
    columns: attemptColumns,
    values: { held: 'executing', free: 'available' },
    lease: hourMs,
    'time-zone': 'utc',
    clock: 'client',
    queue: true,
    recovery: [
      {
        when: '{attempt} >= {max_attempts}',
        set: { state: "'discarded'", discarded_at: '{now}' },
        warning: lastAttempt,
      },
      { set: { state: "'available'" }, warning: runsAgain },
    ],
  },
  {
    name: 'river',
    title: 'River job',
    table: ['river_job'],
    columns: attemptColumns,
    values: { held: 'running', free: 'retryable' },
    lease: hourMs,
    clock: 'database',
    queue: true,
    recovery: [
      {
        when: "{metadata} ->> 'cancel_attempted_at' IS NOT NULL",
        set: { state: "'cancelled'", finalized_at: '{now}', ...riverError },
        warning: cancelled,
      },
      {
        when: '{attempt} >= {max_attempts}',
        set: { state: "'discarded'", finalized_at: '{now}', ...riverError },
        warning: lastAttempt,
      },
      { set: { state: "'retryable'", scheduled_at: '{now}', ...riverError }, warning: runsAgain },
    ],
  },
  {
    name: 'good-job',
    title: 'GoodJob job',
    table: ['*good_jobs'],
    columns: {
      name: ['id'],
      owner: 'locked_by_id',
      acquired: 'locked_at',
      heartbeat: 'updated_at',
    },
    where: { finished_at: null },
    owners: { table: '*good_job_processes', owner: 'id' },
    lease: 5 * minuteMs,
    'time-zone': 'utc',
    clock: 'client',
    queue: true,
    'never-release':
      'GoodJob also holds the job with an advisory lock, by default; stop the worker or end the session of that lock, and another worker takes the job',
  },
  {
    name: 'solid-queue',
    title: 'Solid Queue job',
    table: ['*solid_queue_claimed_executions'],
    columns: {
      name: ['job_id'],
      owner: 'process_id',
      acquired: 'created_at',
      heartbeat: 'last_heartbeat_at',
    },
    'row-is-lock': true,
    owners: { table: '*solid_queue_processes', owner: 'id' },
    lease: 5 * minuteMs,
    'time-zone': 'utc',
    clock: 'client',
    queue: true,
    'never-release':
      'Solid Queue must move the job to another table; stop the worker, then let a supervisor fail the job, or run SolidQueue::ClaimedExecution.find_by(job_id: ID).release',
  },
  {
    name: 'solid-queue-semaphore',
    title: 'Solid Queue concurrency limit',
    table: ['*solid_queue_semaphores'],
    columns: { name: ['key'], expiry: 'expires_at' },
    where: { value: ['0'] },
    'row-is-lock': true,
    'time-zone': 'utc',
    clock: 'client',
    'never-release':
      'Solid Queue must also unblock the waiting jobs; a dispatcher does both after the limit expires',
  },
];
