/** Application files for the programs that grant a bonus on a timer or for a task. */
import type { AppReport } from '../../../src/chaos/model/app-report.ts';
import { fixture } from '../../helpers/app-harness.ts';

/** @param variants the arguments of the program. @param tasks how many `prepare` enqueues */
export function bonus(variants: string, tasks = 0, program = 'background-job.js') {
  const command = [process.execPath, fixture(program)];
  return {
    version: 1,
    name: 'bonus',
    app: {
      command: [...command, ...variants.split(' ')],
      mode: 'service',
      env: { LOCK_URL: '${lock.url}', DB_URL: '${db.url}' },
    },
    lock: { system: 'redis' },
    dependencies: { db: { type: 'redis' } },
    prepare: Array.from({ length: tasks }, () => ({ command: [...command, 'add'] })),
    invariants: [
      {
        serial: {
          name: 'same-as-serial',
          ignore: variants.startsWith('tick fixed') ? ['replicas'] : [],
        },
      },
      {
        command: {
          name: 'granted-once',
          run: [process.execPath, fixture('redis-get.js'), '${db.url}', 'balance'],
          value: '10',
        },
      },
    ],
  };
}

export const causesOf = ({ trials }: AppReport) => [
  ...new Set(trials.flatMap(({ violations }) => violations.map(({ cause }) => cause?.code))),
];

export const keptTrials = ({ trials }: AppReport) =>
  trials.filter(({ instances }) => instances.every(({ reused }) => reused));

/** An application file for own-queue.js. @param account that of each task. @param balance the required one */
export function ownQueue(variants: string, account = '7', balance = 10) {
  const command = [process.execPath, fixture('own-queue.js'), ...variants.split(' ')];
  const query = `CREATE TABLE todo (id serial PRIMARY KEY, account int, status text DEFAULT 'new',
    tries int DEFAULT 0, due timestamptz DEFAULT now())`;
  const isSql = variants.startsWith('sql');
  const run = [process.execPath, fixture('redis-get.js'), '${lock.url}', 'balance'];
  return {
    version: 1,
    name: 'own-queue',
    app: {
      command,
      mode: 'service',
      enqueue: [...command, 'add', account],
      env: { LOCK_URL: '${lock.url}', ...(isSql && { DB_URL: '${db.url}' }) },
    },
    lock: { system: 'redis' },
    ...(isSql && {
      dependencies: { db: { type: 'postgres' } },
      prepare: [{ sql: { on: 'db', query } }],
    }),
    invariants: [
      { serial: { name: 'same-as-serial', under: ['all'] } },
      { command: { name: 'balance', run, value: String(balance) } },
    ],
  };
}

/** A violation counts only when it has outlasted `app.timeout`. */
export const impatient = (spec: { app: object }) => ({
  ...spec,
  app: { ...spec.app, timeout: '8s' },
});
