/** Application files for the programs that grant a bonus on a timer or for a task. */
import type { AppReport } from '../../../src/domain/run/app-report.ts';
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
      { serial: { name: 'same-as-serial', under: ['all'] } },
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
