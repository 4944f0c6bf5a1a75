/** The soak group `deployments` has the example and every topology. */
import { existsSync } from 'node:fs';
import { expect, it } from 'vitest';
import { expectExit, mailer, startTest } from './harness.ts';
import { mailerOn } from './topology-apps.ts';

it('lets B acquire on the promoted replica while the lease of A is valid', async () => {
  const spec = mailer('flag no-key', { env: { LEASE_MS: 600_000 } });
  const { findings, trials } = await expectExit(1, spec, '--fault', 'lose-primary', '--fail-fast');
  expect(findings).toMatchObject([{ invariant: 'one-mail', expiry: 'none' }]);
  expect(trials.at(-1)).toMatchObject({ outcome: 'violated', takeover: true });
});

it('passes a correct program while etcd changes its leader', async () => {
  const args = ['--fault', 'change-leader', '--max-points', '1', '--max-pairs', '0'];
  const { trials } = await expectExit(0, mailerOn('etcd'), ...args);
  expect(trials).toMatchObject([{ fault: 'change-leader', outcome: 'passed' }]);
});

it.each([
  ['lose-primary', { system: 'redlock' }, 'no primary'],
  ['change-leader', { system: 'etcd', members: 1 }, 'requires 3 servers'],
  ['pause', { system: 'etcd', members: 2 }, 'lock.members to 1 or 3'],
])('refuses %s on %o before it starts anything', async (fault, lock, reason) => {
  const { ended, out } = startTest(mailer('', { lock }), '--fault', fault);
  const { code, stderr } = await ended;
  expect(stderr).toContain(reason);
  expect([code, existsSync(out)]).toEqual([2, false]);
});
