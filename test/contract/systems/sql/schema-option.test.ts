/** A URL that selects a schema never writes to another one. */
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { parseTarget } from '../../../../src/systems/registry.ts';
import { openMysqlService } from '../../../../src/systems/sql/mysql/app/app-service.ts';
import { openPostgresService } from '../../../../src/systems/sql/postgres/app/app-service.ts';
import { urlInSchema } from '../../../../src/systems/sql/postgres/app/location.ts';
import { app } from '../../../../src/systems/sql/postgres/chaos.ts';
import { workSystem } from '../../../../src/systems/sql/postgres/resource/work.ts';
import { rowsOf, startPostgres } from '../../../helpers/postgres.ts';

let server: Awaited<ReturnType<typeof startPostgres>>;
beforeAll(async () => {
  server = await startPostgres();
  await rowsOf(server.url, 'CREATE SCHEMA chaos');
  await rowsOf(server.url, 'CREATE TABLE wallet AS SELECT 7 AS balance');
});
afterAll(() => server.stop());

const setup = 'DROP TABLE IF EXISTS wallet; CREATE TABLE wallet AS SELECT 0 AS balance';

test.each([
  'schema=chaos',
  'currentSchema=chaos',
  'search_path=chaos',
  'schema_search_path=chaos',
  'options=-csearch_path%3Dchaos',
])('setup, statements and other clients obey ?%s', async (option) => {
  const database = await workSystem.open(`${server.url}?${option}`, 'user');
  onTestFinished(() => database.close());
  expect(await database.describeLocation()).toBe('database "postgres", schema "chaos"');
  await database.execute(setup, new AbortController().signal);
  const session = await database.openSession();
  await session.run(['UPDATE wallet SET balance = 1']);
  await session.close();
  expect(await rowsOf(database.url(), 'SELECT balance FROM wallet')).toEqual([1]);
  expect(await rowsOf(server.url, 'SELECT balance FROM public.wallet')).toEqual([7]);
});

test('a program gets the schema of a dependency, and that of the target', async () => {
  const url = `${server.url}?schema=chaos`;
  for (const service of [
    await openPostgresService(url),
    await app.openLock(parseTarget(url), undefined, 'user'),
  ]) {
    onTestFinished(() => service.close());
    expect(await rowsOf(service.url(), 'SELECT current_schema()')).toEqual(['chaos']);
    expect(service.url()).toContain('schema=chaos');
    expect(service.sql?.login().jdbcUrl).toContain('currentSchema=%22chaos%22');
  }
});

test('the default schema needs no startup option, which a pooler would reject', async () => {
  const service = await openPostgresService(`${server.url}?schema=public`);
  onTestFinished(() => service.close());
  expect(new URL(service.url()).search).toBe('');
});

test('a server that drops the search path is refused', async () => {
  const unchanged = [{ setting: '"$user", public', schemas: 'public' }];
  await expect(
    urlInSchema(new URL(`${server.url}?schema=chaos`), () => Promise.resolve(unchanged)),
  ).rejects.toMatchObject({ code: 'bad-resource' });
});

test.each(['schema', 'database', 'dbname', 'unix_socket'])('MySQL refuses ?%s=', async (name) => {
  const url = `mysql://app@${new URL(server.url).host}/shop?${name}=other`;
  await expect(openMysqlService(url)).rejects.toMatchObject({ code: 'bad-target' });
});
