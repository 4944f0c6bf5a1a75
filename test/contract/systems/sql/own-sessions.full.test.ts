import { afterAll, beforeAll, expect, test } from 'vitest';
import { workSystem } from '../../../../src/systems/sql/postgres/resource/work.ts';
import { rowsOf, startPostgres } from '../../../helpers/postgres.ts';
import { startPooler } from './pooler.ts';

let server: Awaited<ReturnType<typeof startPostgres>>;
beforeAll(async () => {
  server = await startPostgres();
});
afterAll(() => server.stop());

test.each([
  ['transaction', 1, 0],
  ['transaction', 2, 1],
  ['transaction', 3, 1],
  ['statement', 3, 0],
])(
  'statements are refused behind a pooler in %s mode with %i sessions (round robin: %i)',
  async (mode, size, roundRobin) => {
    const pooled = await startPooler(
      server.url,
      `pool_mode = ${mode}\ndefault_pool_size = ${size}\nserver_round_robin = ${roundRobin}`,
    );
    await Promise.all(Array.from({ length: size }, () => rowsOf(pooled, 'SELECT pg_sleep(0.2)')));
    await expect(workSystem.open(pooled, 'user')).rejects.toMatchObject({ code: 'bad-resource' });
  },
);

test('statements run behind a pooler in session mode', async () => {
  const pooled = await startPooler(server.url, 'pool_mode = session\ndefault_pool_size = 5');
  const database = await workSystem.open(pooled, 'user');
  const session = await database.openSession();
  expect((await session.run(['SELECT pg_backend_pid()'])).rows).toEqual([[String(session.id)]]);
  await session.close();
  await database.close();
});
