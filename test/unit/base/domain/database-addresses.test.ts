import { expect, it } from 'vitest';
import { databaseAddresses } from '../../../../src/base/domain/database-addresses.ts';

const found = (variables: Record<string, string>) =>
  databaseAddresses(variables).map(
    ({ type, endpoint }) => `${type} ${endpoint.host}:${endpoint.port}`,
  );

it.each([
  [{ A: 'postgresql+asyncpg://me:p/w@d@db.test/app' }, 'postgres db.test:5432'],
  [{ A: 'postgres://me:a;b=c@db.test/app' }, 'postgres db.test:5432'],
  [{ A: 'postgres:///app' }, 'postgres localhost:5432'],
  [{ A: 'jdbc:mysql://db.test:3307/app?user=me&password=a@b' }, 'mysql db.test:3307'],
  [{ A: 'jdbc:sqlserver://db.test:1433;password=a@b' }, 'sqlserver db.test:1433'],
  [{ A: 'jdbc:sqlserver://db.test;password=a@b' }, 'sqlserver db.test:1433'],
  [{ A: 'me:pw@tcp(db.test:3307)/app' }, 'mysql db.test:3307'],
  [{ A: 'host=db.test port=5433 dbname=app password=pw' }, 'postgres db.test:5433'],
  [{ A: 'Host=db.test;Port=5432;Password=pw' }, 'postgres db.test:5432'],
  [{ A: 'rediss://:pw@[::1]:6380/2' }, 'redis ::1:6380'],
  [{ A: 'mongodb://me:pw@a.test,b.test/app' }, 'mongodb a.test:27017,mongodb b.test:27017'],
  [{ PGHOST: 'db.test', PGPORT: '5433' }, 'postgres db.test:5433'],
  [{ DB_HOST: 'db.test', DB_CONNECTION: 'mysql' }, 'mysql db.test:3306'],
  [{ DB_HOST: 'db.test', DB_PORT: '7000' }, 'sql db.test:7000'],
  [{ ETCD_ENDPOINTS: 'http://a.test:1,http://b.test:2' }, 'etcd a.test:1,etcd b.test:2'],
  [{ ZK_HOSTS: 'a.test:2182/app' }, 'zookeeper a.test:2182'],
])('finds the address in %o', (variables, expected) => {
  expect(found(variables).join()).toBe(expected);
});

it('ignores other variables', () => {
  expect(
    found({
      DATABASE_URL: 'sqlite:///app.db',
      DBUS_SESSION_BUS_ADDRESS: 'unix:path=/run/bus',
      REDIS_PASSWORD: 'secret',
      PGADMIN_URL: 'https://admin.test',
      API_URL: 'https://api.test',
      HOSTNAME: 'web-1',
      DB_URL: '',
    }),
  ).toEqual([]);
});
