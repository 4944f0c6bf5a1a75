/** The scripts, dumps and logins of a project work on temporary servers as they are. */
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { expectExit, scratchFolder } from '../../helpers/app-harness.ts';
import { useLab } from '../../helpers/servers.ts';

const serial = { serial: { name: 'same-as-serial' } };

function saved(content: string | Buffer) {
  const file = join(scratchFolder(), 'script.sql');
  writeFileSync(file, content);
  return file;
}

function application(type: string, command: string, rest: object, app: object = {}) {
  const dependencies = { db: { type } };
  return {
    version: 1,
    name: 'shop',
    app: { command, ...app },
    dependencies,
    invariants: [serial],
    ...rest,
  };
}

const holds = (query: string, value: string) => ({
  sql: { name: 'loaded', on: 'db', query, value },
});
const clients = {
  mysql: "mariadb --no-defaults -h '${db.host}' -P '${db.port}' -u root -N '${db.database}' -e",
  postgres: "psql -X '${db.url}' -Atc",
};
const sellOnce = 'UPDATE stock SET n = n - 1 WHERE n > 0';

describe.each([
  {
    type: 'mysql' as const,
    schema: `/*!40000 DROP DATABASE IF EXISTS \`my-shop\`*/;
      CREATE DATABASE /*!32312 IF NOT EXISTS*/ \`my-shop\` /*!40100 DEFAULT CHARACTER SET latin1 */;
      USE \`my-shop\`; CREATE TABLE \`my-shop\`.stock (n int);
      CREATE DATABASE audit; USE audit; CREATE TABLE log (n int);`,
    settings: holds(
      'SELECT CONCAT(DATABASE(), @@character_set_database) FROM stock',
      'my-shoplatin1',
    ),
  },
  {
    type: 'postgres' as const,
    schema: `DROP DATABASE IF EXISTS "my-shop";
      CREATE DATABASE "my-shop" WITH TEMPLATE = template0 LOCALE = 'xx_XX.UTF-8';
      ALTER DATABASE "my-shop" OWNER TO nobody; ALTER DATABASE "my-shop" SET search_path = sales;
      \\encoding SQL_ASCII
      \\connect -reuse-previous=on "dbname='my-shop'"
      CREATE SCHEMA sales; CREATE TABLE sales.stock (n int); CREATE DATABASE audit;
      \\c audit
      CREATE TABLE stock (n int);`,
    settings: holds('SELECT current_database() || current_schema() FROM stock', 'my-shopsales'),
  },
])('a $type script that creates its database', ({ type, schema, settings }) => {
  const steps = () => [saved(schema), saved('INSERT INTO stock VALUES (1)')];
  const run = clients[type];

  it('has its data restored and compared', async () => {
    const oversell = `n=$(${run} 'SELECT n FROM stock'); [ $n -lt 1 ] || ${run} 'UPDATE stock SET n = n - 1'`;
    const { findings } = await expectExit(1, application(type, oversell, { prepare: steps() }));
    expect(findings).toMatchObject([{ invariant: 'same-as-serial' }]);
  });

  it.each(['prepare', 'setup'])('passes a correct program in %s', async (section) => {
    const rest = { [section]: steps(), invariants: [serial, settings] };
    await expectExit(0, application(type, `${run} '${sellOnce}'`, rest));
  });
});

it('lets a script create the database of a MySQL lease table', async () => {
  const run = clients.mysql.replaceAll('db.', 'lock.');
  const schema = `CREATE DATABASE shop; USE shop; CREATE TABLE stock (n int); INSERT INTO stock VALUES (1)`;
  const rest = { lock: { system: 'mysql' }, dependencies: {}, prepare: [saved(schema)] };
  await expectExit(0, application('mysql', `${run} '${sellOnce}'`, rest), '--fault', 'overlap');
});

describe('the output of mariadb-dump', () => {
  const lab = useLab({ system: 'mysql' });
  const bytes = Buffer.concat([
    Buffer.from(Array.from({ length: 256 }, (_, at) => at)),
    Buffer.from('😀\uFEFF'),
  ]);

  it.each(['utf8mb4', 'utf8', 'latin1', 'binary'])('keeps every byte in %s', async (charset) => {
    const login = ['--no-defaults', '-h127.0.0.1', `-P${new URL(lab.target).port}`, '-uroot'];
    execFileSync('mariadb', [
      ...login,
      '-e',
      `CREATE OR REPLACE DATABASE shop; USE shop;
      CREATE TABLE stock (n int, data blob, name text); INSERT INTO stock VALUES (1, X'${bytes.toString('hex')}', _utf8mb4 X'c3a9')`,
    ]);
    const dump = execFileSync('mariadb-dump', [
      ...login,
      `--default-character-set=${charset}`,
      '--databases',
      'shop',
    ]);
    const mark = Buffer.from(charset === 'utf8' ? '\uFEFF' : '');
    const loaded = holds(
      'SELECT CONCAT(LOWER(HEX(data)), name) FROM stock',
      `${bytes.toString('hex')}é`,
    );
    const rest = { prepare: [saved(Buffer.concat([mark, dump]))], invariants: [loaded] };
    await expectExit(0, application('mysql', `${clients.mysql} '${sellOnce}'`, rest));
  });
});

describe('a Redis login', () => {
  const lab = useLab({ system: 'redis' });
  const redis = "redis-cli -e -h '${db.host}' -p '${db.port}'";
  const logins = [
    "AUTH ''",
    'AUTH secret',
    'auth shop secret',
    'HELLO 3 AUTH shop secret SETNAME a',
    'HELLO 2 SETNAME auth AUTH shop secret',
  ];
  const job = [...logins, 'INCR n'].map((command) => `${redis} ${command}`).join(' && ');

  it('succeeds on a temporary server, in steps and in the program', async () => {
    await expectExit(0, application('redis', job, { prepare: [job], setup: [job] }));
  });

  it('is checked for an account that a step has created', async () => {
    const checked = `! ${redis} AUTH clerk wrong && ${redis} AUTH clerk right && ${redis} INCR n`;
    const setup = [`${redis} ACL SETUSER clerk on '>right' +@all`, checked];
    await expectExit(0, application('redis', checked, { setup }));
  });

  it("is not changed on the user's server", async () => {
    const refused = `! ${redis} AUTH secret && ${redis} SET n 1`;
    const invariants = [{ command: { name: 'refused', run: refused } }];
    const dependencies = { db: { type: 'redis', url: lab.target } };
    await expectExit(
      0,
      application('redis', refused, { dependencies, invariants }),
      '--allow-writes',
      'db',
    );
  });
});

describe('the time limit of a step', () => {
  const job = "redis-cli -u '${db.url}' INCR n";

  it('is not app.timeout in prepare, or if the step has its own', async () => {
    const once = `[ -e waited ] || { touch waited; sleep 2.5; }`;
    const steps = { prepare: ['sleep 2.5'], setup: [{ command: once, timeout: '1m' }] };
    await expectExit(0, application('redis', job, steps, { timeout: '2s' }));
  });

  it.each([
    ['redis', { setup: ['sleep 600'] }, { timeout: '1s' }],
    ['redis', { prepare: [{ command: 'sleep 600', timeout: '1s' }] }, {}],
    [
      'redis',
      { prepare: [{ start: 'app', timeout: '1s' }] },
      { command: 'sleep 600', mode: 'service', trigger: 'POST /' },
    ],
    ['mysql', { prepare: [{ sql: { on: 'db', query: 'DO SLEEP(600)' }, timeout: '1s' }] }, {}],
    [
      'postgres',
      { prepare: [{ sql: { on: 'db', query: 'SELECT pg_sleep(600)' }, timeout: '1s' }] },
      {},
    ],
  ])('ends %s %j', async (type, steps, app) => {
    const { problems } = await expectExit(3, application(type, job, steps, app));
    expect(problems).toMatchObject([{ code: 'setup-failed' }]);
    expect(problems[0]?.hint).toContain('Its limit was 1s');
  });
});
