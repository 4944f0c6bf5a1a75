/** Real clients reach the temporary servers and an HTTPS stub with their own addresses, logins and trust. */
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { beforeAll, describe, expect, it } from 'vitest';
import { expectExit, scratchFolder } from '../../helpers/app-harness.ts';
import { condaForgeBinary, useCondaForgeServer } from '../../helpers/conda-forge.ts';
import { lightJvmOptions, mavenClasspath, mavenTimeoutMs } from '../../helpers/maven.ts';

const pathOf = (name: string) =>
  fileURLToPath(new URL(`../../programs/stock-clients/${name}`, import.meta.url));
const run = promisify(execFile);
const venv = pathOf('../../../build/stock-clients-venv');
const go = pathOf('../../../build/stock-clients-go');
const node = `${process.execPath} ${pathOf('client.mjs')}`;
const python = `${venv}/bin/python ${pathOf('client.py')}`;
const php = `php ${pathOf('client.php')}`;
let java = '';

beforeAll(async () => {
  // From 3.13 on, Python checks certificates strictly.
  await run(await condaForgeBinary('python=3.13', 'python'), ['-m', 'venv', venv]);
  await run(`${venv}/bin/pip`, ['install', '-r', pathOf('requirements.txt')]);
  await run('go', ['build', '-o', go], { cwd: pathOf('go') });
  java = `java ${lightJvmOptions.join(' ')} -cp ${await mavenClasspath(pathOf('java'))} Client`;
}, mavenTimeoutMs);

const steps = (commands: readonly string[]) => commands.map((command) => ({ command }));
const header = { version: 1, name: 'stock' };

async function expectLostUpdate(spec: object) {
  const { findings } = await expectExit(1, { ...header, ...spec }, '--fault', 'overlap');
  expect(findings.map(({ invariant }) => invariant)).toEqual(['same-as-serial']);
}

/** Each of the clients is a step that adds 1. The program's two instances lose an update. */
function testDatabase(type: string, at: readonly string[], command: string, clients: string[]) {
  const sql = (query: string) => ({ sql: { on: 'db', query } });
  return expectLostUpdate({
    app: { command },
    dependencies: { db: { type, at } },
    prepare: [
      sql('CREATE TABLE wallet (balance int); INSERT INTO wallet VALUES (0)'),
      ...steps(clients),
      sql(`CREATE TABLE reached (n int CHECK (n = ${clients.length}));
        INSERT INTO reached SELECT balance FROM wallet`),
    ],
  });
}

it('PostgreSQL', () => {
  const psql =
    "PGPASSWORD=whatever psql -U shop shop_development -c 'UPDATE wallet SET balance = balance + 1'";
  return testDatabase('postgres', ['db:5432', '/run/postgresql/.s.PGSQL.5432'], `${node} pg`, [
    `${psql} -h /run/postgresql -c 'ALTER TABLE wallet OWNER TO shop'`,
    `${node} pg`,
    `${python} psycopg prefer`,
    `${python} psycopg require`,
    `${python} asyncpg`,
    `${php} pgsql`,
    `${go} pgx`,
    `${java} postgresql`,
  ]);
});

describe.each(['MariaDB', 'MySQL'])('%s', (product) => {
  if (product === 'MySQL') useCondaForgeServer('mysql', 'mysql-server=8.4.2', 'mysqld');
  const at = ['db:3306', '/run/mysqld/mysqld.sock'];
  const client = 'mariadb --no-defaults -u shop -pwhatever -S /run/mysqld/mysqld.sock';

  it('accepts every client', () =>
    testDatabase('mysql', at, `${node} mysql2`, [
      `${client} -e 'USE shop_development; UPDATE wallet SET balance = balance + 1'`,
      `${node} mysql2-prepared`,
      `${python} pymysql`,
      `${php} mysql`,
      `${go} mysql`,
      `${java} mysql`,
      `${java} mariadb`,
    ]));

  it('learns the name of the database from an instance', () =>
    testDatabase('mysql', at, `${node} mysql2`, []));
});

it('Redis', () => {
  const clients = [
    `${node} ioredis`,
    `${node} ioredis rediss://:whatever@secure-cache/2`,
    `${python} redis redis://:whatever@cache/2`,
    `${python} redis 'rediss://shop:whatever@secure-cache/2?protocol=3'`,
    `${php} redis`,
  ];
  const check = `test "$(redis-cli -h cache -a whatever -n 2 GET balance)" = ${clients.length}`;
  return expectLostUpdate({
    app: { command: `${node} ioredis rediss://shop:whatever@secure-cache/2` },
    dependencies: { cache: { type: 'redis', at: ['cache:6379', 'rediss://secure-cache'] } },
    prepare: steps([...clients, check]),
  });
});

it.each(['sentinel', 'cluster'])('Redis %s', async (topology) => {
  const command = `${node} ${topology}`;
  const lock = { system: `redis-${topology}`, at: 'cache:6379', name: 'lock:balance' };
  const spec = { ...header, app: { command }, lock, prepare: steps([command]) };
  const { findings } = await expectExit(1, spec, '--fault', 'overlap', '--fail-fast');
  expect(findings).not.toEqual([]);
});

describe('an HTTPS stub', () => {
  const curl = 'curl -sS -d amount=10 https://api.example.com/charges';
  const stub = {
    ...header,
    dependencies: { api: { type: 'http', at: 'https://api.example.com' } },
  };

  it('answers every client, and changes no list of roots on the machine', async () => {
    const output = `${scratchFolder()}/output`;
    const roots = () => readFileSync('/etc/ssl/certs/ca-certificates.crt', 'utf8');
    const [before, { stdout: javaRoots }] = [roots(), await run('sh', ['-c', `${java} roots`])];
    const clients = [
      ...['fetch', 'https'].map((name) => `${node} ${name}`),
      ...['urllib.request', 'requests', 'httpx'].map((name) => `${python} ${name}`),
      ...['streams', 'curl'].map((name) => `${php} ${name}`),
      `${go} http`,
      `${java} http`,
      `${java} roots`,
    ];
    const prepare = steps(clients.map((command) => `${command} >>${output} 2>&1`));
    const invariants = [
      { 'at-most-once': { name: 'one-charge', on: 'api', request: 'POST /charges' } },
    ];
    const app = {
      command: `[ "$(redis-cli -h cache GET paid)" ] || { ${curl}; redis-cli -h cache SET paid 1; }`,
    };
    const dependencies = { ...stub.dependencies, cache: { type: 'redis', at: 'cache:6379' } };
    const spec = { ...stub, dependencies, app, prepare, invariants };
    const { findings } = await expectExit(1, spec, '--fault', 'overlap');
    expect(findings.map(({ invariant }) => invariant)).toEqual(['one-charge']);
    expect(new Set(readFileSync(output, 'utf8').trim().split('\n'))).toEqual(
      new Set([String(Number(javaRoots) + 1)]),
    );
    expect(roots()).toBe(before);
  });
});
