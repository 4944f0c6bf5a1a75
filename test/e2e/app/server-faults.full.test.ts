/** The soak group `deployments` has the example and every topology. */
import { existsSync } from 'node:fs';
import { expect, it } from 'vitest';
import { expectExit, mailer, startTest } from '../../helpers/app-harness.ts';

it('lets B acquire on the promoted replica while the lease of A is valid', async () => {
  const spec = mailer('flag no-key', { env: { LEASE_MS: 600_000 } });
  const { findings, trials } = await expectExit(1, spec, '--fault', 'lose-primary', '--fail-fast');
  expect(findings).toMatchObject([{ invariant: 'one-mail', expiry: 'none' }]);
  expect(trials.at(-1)).toMatchObject({ outcome: 'violated', takeover: true });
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
