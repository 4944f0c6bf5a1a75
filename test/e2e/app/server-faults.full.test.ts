/** The soak group `deployments` has the example and every topology. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import {
  expectExit,
  fixture,
  mailer,
  scratchFolder,
  startTest,
} from '../../helpers/app-harness.ts';

it('lets B acquire on the promoted replica while the lease of A is valid', async () => {
  const spec = mailer('flag no-key', { env: { LEASE_MS: 600_000 } });
  const { findings, trials } = await expectExit(1, spec, '--fault', 'lose-primary', '--fail-fast');
  expect(findings).toMatchObject([{ invariant: 'one-mail', expiry: 'none' }]);
  expect(trials.at(-1)).toMatchObject({ outcome: 'violated', takeover: true });
});

it('gives new lock servers the prepared data, without running the steps again', async () => {
  const log = join(scratchFolder(), 'prepared');
  const seed = `import { redisClient } from '${fixture('clients.js')}';
    (await import('node:fs')).appendFileSync('${log}', 'x');
    await redisClient(process.env.LOCK_URL)('SET', 'stock', 7); process.exit()`;
  const run = [process.execPath, fixture('redis-get.js'), '${lock.url}', 'stock'];
  const spec = mailer('', {
    prepare: [{ command: [process.execPath, '--input-type=module', '-e', seed] }],
    invariants: [...mailer('').invariants, { command: { name: 'seeded', run, value: '7' } }],
  });
  const onOneSet = ['--max-pairs', '0', '--jobs', '1'];
  const { trials } = await expectExit(0, spec, '--fault', 'lose-primary', ...onOneSet);
  expect(trials.map(({ exercised }) => exercised)).toContainEqual(
    expect.arrayContaining(['seeded']),
  );
  expect(readFileSync(log, 'utf8')).toBe('x');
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
