/** Runs the backend contract, a release and a scenario against an imitation of each hosted service. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { RunReport } from '../../../src/chaos/model/run-report.ts';
import { parseText } from '../../../src/base/domain/text.ts';
import { queryRedis } from '../../../src/systems/redis/lab/query.ts';
import { describeBackend } from '../../contract/locks/backend/backend.contract.ts';
import { plainLockFacts } from '../../contract/systems/redis/redis-backend.contract.ts';
import { openTarget, plainSeeder, rawRedis } from '../../contract/systems/redis/redis-seeder.ts';
import { imitate, type Imitation } from '../../contract/systems/redis/restricted/imitation.ts';
import { inSeconds, useDatabase } from '../../contract/systems/sql/database.ts';
import { startPooler } from '../../contract/systems/sql/pooler.ts';
import { sqlSubject } from '../../contract/systems/sql/subject.ts';
import { describeConcurrently } from '../../helpers/concurrent-suites.ts';
import { fencepost } from '../../helpers/fencepost.ts';
import { redisDo, redisPort } from '../../helpers/redis.ts';
import { useLab, type LabHandle } from '../../helpers/servers.ts';
import { until } from '../../helpers/until.ts';
import { hostedServices } from './hosted-services.ts';

const folder = mkdtempSync(join(tmpdir(), 'fencepost-hosted-'));
afterAll(() => {
  rmSync(folder, { recursive: true });
});

/** Each call has a state folder of its own, so that no release counts against another. */
const run = (...args: readonly string[]) =>
  fencepost([...args, '-o', 'json'], { XDG_STATE_HOME: mkdtempSync(join(folder, 'state-')) });

/** Releases a lock, and expects that each of the overrides is required. */
async function release(name: string, url: string, overrides: readonly string[] = []) {
  const shown = await run('show', name, '--observe', 'off', '--target', url);
  const { expectGrant } = JSON.parse(shown.stdout) as { expectGrant: string };
  const command = ['release', name, '--target', url, '--expect', expectGrant, '--confirm', name];
  command.push('--holder-stopped', 'the pod was deleted', '--execute', '--verify', '100ms');
  if (overrides.length > 0) expect((await run(...command)).code).toBe(5);
  const given = overrides.flatMap((guard) => ['--override', `${guard}=checked in the console`]);
  const { code, stdout, stderr } = await run(...command, ...given);
  expect(code, stdout + stderr).toBe(0);
}

async function expectScenarioToPass(...args: readonly string[]) {
  const out = mkdtempSync(join(folder, 'runs-'));
  const { code, stdout, stderr } = await run('run', 'paused-holder-resumes', '--out', out, ...args);
  expect(code, stdout + stderr).toBe(0);
  expect((JSON.parse(stdout) as RunReport).cells.map(({ outcome }) => outcome)).toEqual(['passed']);
}

async function serveAllSlots(lab: LabHandle, announcedPort: number): Promise<void> {
  await redisDo(
    lab,
    ['CONFIG', 'SET', 'cluster-announce-ip', '127.0.0.1'],
    ['CONFIG', 'SET', 'cluster-announce-port', String(announcedPort)],
    ['CLUSTER', 'ADDSLOTSRANGE', '0', '16383'],
  );
  await until('the cluster is up', async () =>
    (await queryRedis(redisPort(lab), [['CLUSTER', 'INFO']])).includes('cluster_state:ok'),
  );
}

for (const service of hostedServices) {
  describeConcurrently(service.name, () => {
    const isCluster = service.topology === 'cluster';
    const labs = Array.from({ length: service.topology === 'sharded' ? 2 : 1 }, () =>
      useLab({ system: 'redis', options: isCluster ? { 'cluster-enabled': 'yes' } : {} }),
    );
    let imitation: Imitation;
    const urlAt = (port = imitation.port, user = ''): string =>
      `${isCluster ? 'redis+cluster' : 'redis'}://${user}127.0.0.1:${port}`;
    beforeAll(async () => {
      imitation = await imitate(labs.map(redisPort), service);
      for (const lab of labs) {
        await redisDo(lab, 'ACL SETUSER reader on >pw ~* &* +@read +cluster'.split(' '));
        if (isCluster) await serveAllSlots(lab, imitation.port);
      }
    });
    afterAll(() => imitation.stop());

    test('a lock is released', async () => {
      const raw = rawRedis(imitation.url);
      await raw.set('lock:import', '1edbcc46-22c8-4a14-9dbe-ac8003547123');
      await release('lock:import', urlAt(), service.overrides);
      expect(await raw.exists('lock:import')).toBe(0);
      raw.disconnect();
    });

    test('a scenario passes', () => expectScenarioToPass('--target', urlAt()));

    describeBackend(service.name, {
      facts: {
        ...plainLockFacts,
        health: service.overrides?.includes('cluster-healthy') === true ? 'unknown' : undefined,
      },
      open: () => openTarget(urlAt()),
      openAt: (port) => openTarget(urlAt(port)),
      async openThrough(through) {
        const { port } = imitation;
        const way = await through(port);
        return openTarget(
          isCluster ? `${urlAt()}?nat=127.0.0.1:${port}~127.0.0.1:${way}` : urlAt(way),
        );
      },
      openReadOnly: () => openTarget(urlAt(imitation.port, 'reader:pw@')),
      seed: () => Promise.resolve(plainSeeder(imitation.url)),
      pattern: (beginning) => parseText(`contract:${beginning}*`),
    });
  });
}

/** The administrator on RDS is no superuser. Hardened servers also withhold `pg_control_system()`. */
const withoutSuperuser = `CREATE USER administrator CREATEDB CREATEROLE IN ROLE pg_monitor, pg_signal_backend;
  GRANT ALL ON DATABASE postgres TO administrator; GRANT ALL ON SCHEMA public TO administrator;
  ALTER TABLE job_lease OWNER TO administrator; REVOKE EXECUTE ON FUNCTION pg_control_system() FROM PUBLIC`;

for (const name of ['RDS for PostgreSQL', 'PgBouncer']) {
  describeConcurrently(name, () => {
    const database = useDatabase('postgres');
    const isPooled = name === 'PgBouncer';
    const stops: (() => void)[] = [];
    let url: string;
    beforeAll(async () => {
      await database.query(withoutSuperuser);
      url = isPooled
        ? await startPooler(database.url(), 'default_pool_size = 5', (stop) => stops.push(stop))
        : database.url('administrator');
    });
    afterAll(() => {
      for (const stop of stops) stop();
    });

    test('a lock is released', async () => {
      await database.query(
        `CREATE TABLE shedlock (name varchar(64) PRIMARY KEY, lock_until timestamptz, locked_at timestamptz, locked_by varchar(255));
        INSERT INTO shedlock VALUES ('import', ${inSeconds(3600)}, ${inSeconds(-60)}, 'web-1');
        GRANT ALL ON shedlock TO administrator`,
      );
      await release('import', url, isPooled ? [] : ['right-cluster']);
      expect((await database.query('SELECT FROM shedlock WHERE lock_until > now()')).count).toBe(0);
      await database.query('DROP TABLE shedlock');
    });

    test('a scenario passes', () =>
      expectScenarioToPass('--lab', '--matrix', 'sql-lease', '--resource', url));

    describeBackend(
      name,
      sqlSubject({ ...database, url: (user) => (user === undefined ? url : database.url(user)) }),
    );
  });
}
