import { describe, expect, test } from 'vitest';
import { describeBackend } from '../../locks/backend/backend.contract.ts';
import { describeBlockers } from './blockers.contract.ts';
import { listAll, openSql, sqlSystems, useDatabase } from './database.ts';
import { describeEvidence } from './evidence.contract.ts';
import { describeJobTables } from './job-tables.contract.ts';
import { describeLeaseTables } from './lease-tables.contract.ts';
import { describeSessionLocks } from './session-locks.contract.ts';
import { sqlSubject } from './subject.ts';

describe.each(sqlSystems)('%s', (system) => {
  // Not UTC, so that a time in the wrong zone shows.
  const database = useDatabase(
    system,
    system === 'mysql' ? { 'default-time-zone': '+09:00' } : { timezone: 'Asia/Tokyo' },
  );
  describeBackend(system, sqlSubject(database));
  describeLeaseTables(database);
  describeSessionLocks(database);
  describeEvidence(database);
  // test/soak/inspection/sql-on-call.test.ts has the rest.
  describeBlockers(database, system === 'postgres');
  describeJobTables(database, system === 'postgres');

  test('does not fall back to clear text when TLS is required', async () => {
    await expect(listAll(await openSql(`${database.url()}?sslmode=require`))).rejects.toMatchObject(
      { code: 'target-refused' },
    );
  });
});
