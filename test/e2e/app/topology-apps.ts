/** Application files for lock services with several servers. */
import { fixture, mailer } from '../../helpers/app-harness.ts';

const programs: Record<string, string> = { etcd: 'etcd-lock.js', zookeeper: 'zookeeper-queue.js' };

/** @param variants the program's arguments, separated by spaces */
export function mailerOn(system: string, variants = '', lock: object = {}, env: object = {}) {
  const program = fixture(programs[system] ?? 'topologies.js');
  return mailer('', {
    app: { command: [process.execPath, program, system, ...(variants.match(/\S+/g) ?? [])] },
    env: {
      LOCK_USER: '${lock.user}',
      LOCK_PASSWORD: '${lock.password}',
      LOCK_PATH: '${lock.path}',
      ...env,
    },
    setup: [{ command: 'rm -f sent' }],
    lock: { system, ...lock },
  });
}
