import { expect, test } from 'vitest';
import {
  checkLocation,
  checkServerOptions,
  searchPathOf,
  withSearchPath,
} from '../../../../src/base/domain/postgres-location.ts';

const urlWith = (query: string): URL => new URL(`postgres://app@db:6432/shop?${query}`);
const refusal = expect.objectContaining({ code: 'bad-resource' }) as Error;

test.each([
  ['schema=Chaos', '"Chaos"'],
  ['currentSchema=a,b', 'a,b'],
  ['search_path=a', 'a'],
  ['schema_search_path=a', 'a'],
  ['options=-csearch_path%3Da', 'a'],
  ['options=-c%20jit%3Doff%20--search-path%3Da,%5C%20b', 'a, b'],
  ['schema=a&currentSchema=A', '"a"'],
  ['sslmode=require&options=-c%20jit%3Doff', undefined],
])('?%s selects %s, also in the spelling of libpq', (query, path) => {
  expect(searchPathOf(urlWith(query))).toBe(path);
  const options = withSearchPath(urlWith(query)).searchParams.get('options') ?? '';
  expect(searchPathOf(urlWith(`options=${encodeURIComponent(options)}`))).toBe(path);
});

test('the other options stay as they were written', () => {
  expect(withSearchPath(urlWith('a=b%20c&options=-c%20jit%3Doff&search_path=x')).search).toBe(
    '?a=b%20c&options=-c%20jit%3Doff%20-c%20search_path%3Dx',
  );
});

test.each([
  'dbname=other',
  'databaseName=other',
  'service=a',
  'hostaddr=a',
  'schema=a&search_path=b',
])('?%s is refused', (query) => {
  expect(() => {
    checkLocation(urlWith(query));
  }).toThrow(refusal);
});

test.each([
  ['host=other', false, false],
  ['port=5432', false, false],
  ['host=db&port=6432', false, true],
  ['host=/run/postgresql', false, true],
  ['host=db', true, false],
])('?%s, with a proxy: %s, is accepted: %s', (query, isProxied, isAccepted) => {
  const check = (): void => {
    checkServerOptions(urlWith(query), { isProxied });
  };
  if (isAccepted) expect(check).not.toThrow();
  else expect(check).toThrow(refusal);
});
