/** A hardened PostgreSQL server withholds views and functions that every account has by default. */
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { selectChecks } from '../../../helpers/audit-checks.ts';
import { auditOf } from '../../release-gate/audit/stage.ts';
import { forever } from '../../locks/backend/subject.ts';
import { inSeconds, inspect, listAll, openSql, useDatabase } from './database.ts';

const database = useDatabase('postgres');
beforeAll(async () => {
  await database.query(`INSERT INTO job_lease VALUES ('import', 'web-1', 1, ${inSeconds(3600)});
    GRANT SELECT ON job_lease TO stranger; SELECT pg_advisory_lock(7)`);
});

async function withhold(privilege: string) {
  await database.query(`REVOKE ${privilege} FROM PUBLIC`);
  onTestFinished(async () => {
    await database.query(`GRANT ${privilege} TO PUBLIC`);
  });
  return database.backend({ user: 'stranger' });
}

test('without pg_control_system(), only the ID of the server is unknown', async () => {
  const backend = await withhold('EXECUTE ON FUNCTION pg_control_system()');
  expect((await listAll(backend)).locks.map(({ ref }) => ref.name)).toEqual(['7', 'import']);
  expect((await backend.probe(forever)).clusterId).toMatchObject({
    kind: 'unknown',
    remedy: 'grant EXECUTE on pg_control_system()',
  });
});

test.each(['pg_locks', 'pg_stat_activity'])('without %s, rows are still read', async (view) => {
  const backend = await withhold(`SELECT ON ${view}`);
  const { locks, tally } = await listAll(backend);
  expect(locks.map(({ ref }) => ref.name)).toEqual(['import']);
  expect(tally.outOfReach).toEqual([expect.stringContaining(view)]);
  expect((await inspect(backend, 'import')).state).toBe('held');
  await expect(inspect(backend, '7')).rejects.toMatchObject({ code: 'target-refused' });
});

test.each(['pg_settings', 'pg_stat_replication', 'pg_locks'])(
  'without %s, an audit has more unknown results, and no new pass',
  async (view) => {
    const audit = async (state: string) => {
      const opening = openSql(database.url('stranger'));
      const { results } = await auditOf(opening, selectChecks(undefined, []), { leaseMs: 10_000 });
      return results.filter(({ judgement }) => judgement.state === state).map(({ id }) => id);
    };
    const [passed, unknown] = [await audit('pass'), await audit('unknown')];
    await withhold(`SELECT ON ${view}`);
    expect(passed).toEqual(expect.arrayContaining(await audit('pass')));
    expect((await audit('unknown')).length).toBeGreaterThan(unknown.length);
  },
);
