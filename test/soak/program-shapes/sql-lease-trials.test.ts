/** Selected trials. test/soak/program-shapes/sql-leases.test.ts runs whole sweeps. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { databaseLock } from '../../../src/app-test/record/trial.ts';
import { allSavedText, expectExit } from '../../helpers/app-harness.ts';
import { pauseBefore, payer } from '../../e2e/app/sql-apps.ts';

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
  const page = readFileSync(join(report.out, 'latest/report.html'), 'utf8');
  expect(page).toContain('<pre>SELECT paid FROM bill</pre>');
  expect(page).toContain('<code>COMMIT</code></summary>');
  // A hidden label has a style instead of a position.
  expect(page).toMatch(/<text x="[^>]*>! B: SELECT bill</);
});

it('ends the session that holds an advisory lock', async () => {
  const { findings, lock } = await expectExit(1, payer('postgres', 'own-session'), '--fail-fast');
  expect(lock.names).toEqual(['1']);
  expect(findings).toMatchObject([{ invariant: 'paid-once', expiry: 'session', confirmed: true }]);
});
