/** Selected trials. test/soak/app-sql.test.ts runs whole sweeps. */
import { expect, it } from 'vitest';
import { databaseLock } from '../../../src/app-test/engine/waiting.ts';
import { allSavedText, expectExit } from './harness.ts';
import { pauseBefore, payer } from './sql-apps.ts';

const commit = pauseBefore('COMMIT');

it.each(['postgres', 'mysql'])('follows a lease row in %s through transactions', async (system) => {
  const report = await expectExit(
    0,
    payer(system, 'fixed', 'local-time'),
    '--only',
    `${commit},${commit}.2`,
  );
  expect(report.lock.names).toEqual(['bill']);
  // The COMMIT of the acquisition is not under the lock, and that of the release is.
  expect(
    report.points.map(({ request, lockEffect }) => lockEffect ?? request.split(' ')[0]).join(' '),
  ).toBe('SELECT BEGIN UPDATE COMMIT BEGIN UPDATE release');
  expect(report.trials).toMatchObject([
    { outcome: 'passed', expiry: 'shortened', takeover: true, blocked: databaseLock },
    { outcome: 'not-reached', expiry: 'none', takeover: false },
  ]);
  expect(allSavedText(report.out)).not.toContain('private-');
});

it('finds a stale write to a MySQL dependency', async () => {
  const report = await expectExit(
    1,
    payer('mysql', 'redis'),
    '--only',
    pauseBefore('COMMIT', 'db'),
    '--natural-expiry',
  );
  expect(report.findings).toMatchObject([{ invariant: 'paid-once', confirmed: true }]);
  expect(report.trials).toMatchObject([{ blocked: databaseLock }]);
});

it('ends the session that holds an advisory lock', async () => {
  const { findings, lock } = await expectExit(1, payer('postgres', 'own-session'), '--fail-fast');
  expect(lock.names).toEqual(['1']);
  expect(findings).toMatchObject([{ invariant: 'paid-once', expiry: 'session', confirmed: true }]);
});
