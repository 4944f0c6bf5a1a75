/** asyncpg resets each connection that returns to its pool, also that of a timer. */
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { expectExit } from '../../helpers/app-harness.ts';
import { buildService } from '../../programs/services/catalog.ts';

it('takes the reset of a pool for no point, and keeps the processes', async () => {
  const { trials, speedHints } = await expectExit(
    0,
    join(await buildService('pooled'), 'polling.yaml'),
  );
  const requests = new Set(trials.map(({ point }) => point.request.split(' ')[0]));
  // The trial at BEGIN runs only if a request of the timer has overlapped the trial that stands for it.
  requests.delete('BEGIN');
  expect(requests).toEqual(new Set(['SELECT', 'UPDATE', 'INSERT', 'COMMIT']));
  expect(trials.filter(({ point }) => point.request.includes('unlock_all'))).toEqual([]);
  expect(trials.filter(({ shared }) => shared === true)).not.toEqual([]);
  expect(speedHints).toEqual([]);
});

it('finds the lost update beside that timer', async () => {
  const file = join(await buildService('pooled'), 'faulty.yaml');
  const { findings } = await expectExit(1, file, '--fail-fast');
  expect(findings).toMatchObject([{ invariant: 'same-as-serial' }]);
});
