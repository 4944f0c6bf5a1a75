/** The time limit of the workers' requests to PostgreSQL. */
import { describe, expect, onTestFinished, test } from 'vitest';
import { openPostgresDatabase } from '../../../../src/systems/sql/postgres/app/app-service.ts';
import { DeadlockDetector } from '../../../../src/systems/sql/postgres/resource/deadlocks.ts';
import { WorkSessions } from '../../../../src/systems/sql/postgres/resource/work-sessions.ts';
import { useLab } from '../../../helpers/servers.ts';
import { until } from '../../../helpers/until.ts';

const lab = useLab({ system: 'postgres' });
const timeoutMs = 2000;

describe.each([true, false])('with pipeline: %s', (pipeline) => {
  test('a statement without a reply fails, and closing its session ends the backend', async () => {
    const service = await openPostgresDatabase(lab.target, 'user');
    onTestFinished(() => service.close());
    const { sql } = service;
    const config = { connectionString: lab.target, pipeline };
    const session = await new WorkSessions(
      config,
      timeoutMs,
      sql,
      new DeadlockDetector(sql),
    ).open();
    await session.begin();
    await expect(session.run(['SELECT pg_sleep(600)'])).rejects.toThrow('Query read timeout');
    await session.close();
    const backend = `SELECT pid FROM pg_stat_activity WHERE pid = ${session.id}`;
    await until('the end of the backend', async () => (await sql.query(backend)).length === 0);
  });
});
