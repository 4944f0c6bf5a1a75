/** The advice of the gate takes a correct program to "Ship", whatever its unit of work and its lock service. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { stringify } from 'yaml';
import { fixture, scratchFolder } from '../../helpers/app-harness.ts';
import { teamIn, transcript } from '../../helpers/gate-advice.ts';
import { useLab } from '../../helpers/servers.ts';
import { sampleOf } from '../size.ts';

const service = { mode: 'service' };
const units = {
  job: {},
  request: { ...service, trigger: 'POST /bonus' },
  tick: { ...service, unit: 'tick', period: '500ms' },
  task: { ...service, unit: 'task', enqueue: 'redis-cli -u "$DB_URL" RPUSH tasks bonus' },
  term: { ...service, unit: 'term', period: '500ms', timeout: '10s' },
};
const databases = ['postgres', 'mysql'];
const systems = ['redis', 'redis-sentinel', 'redis-cluster', 'redlock', 'etcd', 'zookeeper'];

const leaseTable = `CREATE TABLE shedlock (name varchar(64) PRIMARY KEY,
  lock_until timestamp(3) NULL, locked_at timestamp(3) NULL, locked_by varchar(255));
INSERT INTO shedlock VALUES ('bonus', '2020-01-01', '2020-01-01', 'nobody');`;

function specOf(unit: keyof typeof units, system: string, ...variant: string[]) {
  const isInDatabase = databases.includes(system);
  const env = {
    LOCK_URL: '${lock.url}',
    LOCK_HOSTS: '${lock.hosts}',
    DB_URL: '${db.url}',
    ...(system === 'redis-sentinel' && { LOCK_PATH: '${lock.path}' }),
    ...(unit === 'request' && { PORT: '${port}' }),
  };
  const command = [process.execPath, fixture('bonus/main.js'), unit, system, ...variant];
  return {
    version: 1,
    name: 'bonus',
    app: { command, env, ...units[unit] },
    lock: { system, ...(system === 'redlock' && { members: 3 }) },
    dependencies: { db: { type: 'redis' } },
    ...(isInDatabase && { prepare: [{ sql: { on: 'lock', file: 'lease.sql' } }] }),
    faults: ['pause'],
    invariants: [
      { command: { name: 'granted-once', run: 'redis-cli -u "$DB_URL" GET balance', value: 10 } },
    ],
  };
}

const unitNames = Object.keys(units) as (keyof typeof units)[];
const lockServices = [...systems, ...databases];

describe.each(lockServices)('on %s', (system) => {
  const lab = useLab({ system });

  it.each(sampleOf(unitNames, unitNames.length, lockServices.indexOf(system)))(
    'a correct %s ships within three commands, and its faulty twin does not',
    async (unit) => {
      const folder = scratchFolder();
      const write = (...variant: string[]) => {
        writeFileSync(
          join(folder, 'fencepost.app.yaml'),
          stringify(specOf(unit, system, ...variant)),
        );
      };
      write();
      writeFileSync(join(folder, 'lease.sql'), leaseTable);
      const team = teamIn(folder, { FENCEPOST_TARGET: lab.target });
      expect(await team.shell('fencepost checklist init --service bonus')).toMatchObject({
        code: 0,
      });

      const correct = await team.follow('fencepost checklist --collect');
      expect(correct.at(-1)?.code, transcript(correct)).toBe(0);
      const untested = correct.at(-1)?.report.findings.filter(({ id }) => id === 'untested-fault');
      // fencepost cannot act on the servers of a database.
      const expected = databases.includes(system) ? ['bonus/failover'] : [];
      expect(
        untested?.map(({ scope }) => scope),
        transcript(correct),
      ).toEqual(expected);

      write('faulty');
      const faulty = await team.follow('fencepost checklist --collect');
      expect(
        faulty.map(({ code }) => code),
        transcript(faulty),
      ).toEqual([1, 1, 1]);
      expect(faulty.at(-1)?.report.invariantResults).toContainEqual(
        expect.objectContaining({ invariant: 'granted-once', result: 'violated' }),
      );
    },
  );
});
