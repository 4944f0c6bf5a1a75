import { expect, it } from 'vitest';
import {
  atShape,
  fixedAddressProblems,
  urlOutsideNetwork,
} from '../../../src/app-test/file/fixed-addresses.ts';

it.each([
  ['db.internal:5432', true],
  ['[::1]:6379', true],
  ['https://api.example.com', true],
  ['/run/postgresql/.s.PGSQL.5432', true],
  ['db.internal', false],
  ['db.internal:*', false],
  ['localhost:70000', false],
  ['https://api.example.com/v1', false],
  ['redis://localhost:6379', false],
  ['tmp/redis.sock', false],
])('%s is a fixed address: %s', (text, isValid) => {
  expect(atShape.safeParse(text).success).toBe(isValid);
});

it('refuses one address for two servers, and a server on the port of the program', () => {
  const dependencies = {
    cache: { at: ['127.0.0.1:6379'] },
    api: { at: ['http://localhost:8080'] },
  };
  const file = { app: { port: 8080 }, lock: { at: ['localhost:6379'] }, dependencies };
  expect([...fixedAddressProblems(file)].map(({ path }) => path[1])).toEqual(['cache', 'api']);
});

it.each([
  ['http://127.0.0.1:9200/orders?q=1', 'http://127.0.0.1:41000/orders?q=1'],
  ['https://api.example.com/health', 'http://127.0.0.1:42000/health'],
  ['http://localhost:9300/', 'http://localhost:9300/'],
])('sends the request of an invariant for %s to %s', (url, expected) => {
  const dependencies = {
    search: { at: ['localhost:9200'] },
    api: { at: ['https://api.example.com'] },
  };
  const variables = { 'search.hosts': '127.0.0.1:41000', 'api.url': 'http://127.0.0.1:42000' };
  expect(urlOutsideNetwork(url, { lock: {}, dependencies }, variables)).toBe(expected);
});
