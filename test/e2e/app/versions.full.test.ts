import { expect, it } from 'vitest';
import { allSavedText, expectExit, mailer } from '../../helpers/app-harness.ts';

it('runs B with its own command and environment', async () => {
  // Each version is correct alone, but their requests differ, so the mail is sent twice.
  const b = {
    command: mailer('flag log-secrets').app.command,
    env: { API_TOKEN: 'credential-of-b' },
  };
  const report = await expectExit(1, mailer('flag', { app: { b } }), '--fail-fast');
  expect(report.findings).toMatchObject([{ invariant: 'one-mail', confirmed: true }]);
  expect(allSavedText(report.out)).toContain('connected to');
  expect(allSavedText(report.out)).not.toContain(b.env.API_TOKEN);
});

it('is inconclusive if B takes another lock', async () => {
  const b = { command: mailer('own-name').app.command };
  expect((await expectExit(3, mailer('', { app: { b } }))).codes).toEqual(['no-takeover']);
});
