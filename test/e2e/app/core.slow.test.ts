/** `run core` with an application file. The soak groups `live` and `known-verdicts` have more programs. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import {
  example,
  expectCoreExit,
  mailer,
  scratchFolder,
  tableRow,
} from '../../helpers/app-harness.ts';
import { fencepost } from '../../helpers/fencepost.ts';

it('finds a stale write in each situation, which a real pause confirms', async () => {
  const spec = mailer('flag no-key', { env: { LEASE_MS: 2000 } });
  const { stdout, trials, confirmations } = await expectCoreExit(1, spec, '--max-pairs', '0');
  expect(tableRow(stdout, 'one-mail')).toEqual(['VIOLATED', 'VIOLATED', 'VIOLATED']);
  expect(trials.filter(({ takeover }) => !takeover)).toEqual([]);
  expect(confirmations).toEqual([]);
});

it.each([['--matrix', 'etcd'], ['--repeat', '2'], ['replica-lost']])(
  'refuses %s before it starts anything',
  async (...extra) => {
    const out = join(scratchFolder(), 'runs');
    const args = ['run', 'core', example('payout-job/fixed'), '--lab', '--out', out, ...extra];
    const { code, stderr } = await fencepost(args);
    expect([code, existsSync(out)]).toEqual([2, false]);
    expect(stderr).toContain(extra[0]);
  },
);
