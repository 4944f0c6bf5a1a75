/** `--sample` on each kind of server, on a terminal, and in `watch`. */
import { Cluster, Redis } from 'ioredis';
import { describe, expect, onTestFinished, test } from 'vitest';
import { namedClient, repeat, rolesIn } from '../../contract/on-call/sampled-clients.ts';
import { testSampleLimits } from '../../contract/systems/redis/sample-limits.contract.ts';
import { operatorOf } from '../../contract/systems/sql/command-line.ts';
import { inSeconds, useDatabase } from '../../contract/systems/sql/database.ts';
import { useCondaForgeServer } from '../../helpers/conda-forge.ts';
import { accounts } from '../../helpers/documented-accounts.ts';
import { redisDo, redisPort } from '../../helpers/redis.ts';
import { useLab, usePatientLab } from '../../helpers/servers.ts';
import { onTerminal } from '../../helpers/terminal.ts';

const token = '9f31c0aa55e2417d8b3c7e10d2f4a6b8';
const sampled = ['--sample=700ms', '--observe=off', '--output=json'];
const show = (target: string, name: string) => operatorOf(target).run('show', name, ...sampled);

describe('the limits on Redis', () => {
  testSampleLimits(useLab({ system: 'redis' }));
});

describe.each(['redis-server=6.2.6', 'redis-server=8.8.0', 'valkey-server=9.1.0'])('%s', (spec) => {
  useCondaForgeServer('redis', spec, spec.replace(/=.*/, ''));
  testSampleLimits(useLab({ system: 'redis' }));
});

describe('one Redis server', () => {
  const lab = useLab({ system: 'redis' });

  async function stage() {
    const worker = namedClient(redisPort(lab), 'worker');
    await redisDo(lab, ['FLUSHALL'], ['SET', 'lock:a', token], ['SET', 'lock:b', token]);
    await repeat(() => worker.set('lock:b', 'next', 'NX'));
    return { FENCEPOST_TARGET: lab.target, XDG_STATE_HOME: operatorOf('').folder };
  }

  test.each([
    ['ls', '--stuck'],
    ['show', 'lock:b'],
  ])('an undecided `%s %s` on a terminal offers the sample, with its cost', async (...command) => {
    const env = await stage();
    const start = async (...more: string[]) => {
      const terminal = onTerminal([...command, '--observe=off', ...more], env, {
        columns: 80,
        rows: 24,
      });
      if (more.length === 0) await terminal.shows('[y/N]');
      return terminal;
    };
    await redisDo(lab, ['CONFIG', 'RESETSTAT']);
    const declined = await start();
    expect(declined.shown()).toMatch(/\d+ commands a second.*% of one/);
    declined.type('\r');
    expect(await declined.ended()).toBe(0);
    expect(await (await start('--sample=off')).ended()).toBe(0);
    expect((await redisDo(lab, ['INFO', 'commandstats'])).join()).not.toContain('cmdstat_monitor');
    const accepted = await start();
    accepted.type('y');
    expect(await accepted.ended()).toBe(0);
    expect(accepted.shown()).toMatch(/127\.0\.0\.1:\d+ \(worker\) retries SET NX, \d+\S*\/s/);
  });

  test('watch prints the clients, and its screen ranks their lock first', async () => {
    const env = await stage();
    const { stdout } = await operatorOf(lab.target).run('watch', '--sample=500ms', '--for=1s');
    const lines = stdout
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line) as { kind: string });
    expect(lines.filter(({ kind }) => kind === 'sampled')).toMatchObject([
      { lock: 'lock:b', requests: { clients: [{ name: 'worker' }] } },
    ]);
    const screen = onTerminal(
      ['watch', '--sample=500ms'],
      { ...env, TERM: 'xterm' },
      { columns: 100, rows: 24 },
    );
    await screen.shows('sample: 127.0.0.1:');
    screen.type('q');
    expect(await screen.ended()).toBe(0);
  });

  test('a release says that clients still fail, if another key blocks them', async () => {
    const worker = namedClient(redisPort(lab), 'worker');
    await redisDo(lab, ['SET', 'lock:pair', token], ['SET', 'other', '1']);
    const bothFree = "return redis.call('exists', KEYS[1]) + redis.call('exists', KEYS[2]) == 0";
    await repeat(() => worker.eval(bothFree, 2, 'lock:pair', 'other'));
    const operator = operatorOf(lab.target);
    const [lock] = (await operator.ls('lock:pair')).locks;
    const output = await operator.release(lock, ['owner-connection'], '--sample=500ms', '-ojson');
    expect(JSON.parse(output)).toMatchObject({ verification: { work: { state: 'failing' } } });
  });

  test('the documented permissions suffice', async () => {
    await stage();
    const rights = ['+monitor', '+subscribe', '+wait'];
    await redisDo(lab, ...accounts, ['ACL', 'SETUSER', 'inspector', ...rights]);
    const target = lab.target.replace('//', '//inspector:secret@');
    expect(rolesIn(await show(target, 'lock:b'))).toEqual(['worker attempts']);
  });
});

describe('Sentinel', () => {
  const lab = usePatientLab('redis-sentinel');
  test('the primary is sampled', async () => {
    const sentinels = lab.lab.servers.filter(({ name }) => name.startsWith('sentinel'));
    const worker = new Redis({ sentinels, name: 'mymaster', connectionName: 'worker' });
    onTestFinished(() => {
      worker.disconnect();
    });
    await repeat(() => worker.set('lock:a', token, 'NX'));
    expect(rolesIn(await show(lab.target, 'lock:a'))).toEqual(['worker attempts']);
  });
});

describe('Cluster', () => {
  const lab = usePatientLab('redis-cluster');
  test('every primary is sampled', async () => {
    const worker = new Cluster([redisPort(lab)]);
    onTestFinished(() => {
      worker.disconnect();
    });
    const names = ['a', 'b', 'c'];
    await repeat(() => Promise.all(names.map((name) => worker.setnx(name, '[1]'))));
    const { summary } = await operatorOf(lab.target).ls(...sampled);
    expect(summary.stuck?.ranking?.map(({ name }) => name).sort()).toEqual(names);
  });
});

describe('Redlock', () => {
  const lab = useLab({ system: 'redlock' });
  test('a client is named once, although it gets the lock on a minority', async () => {
    const clients = lab.lab.servers.map(({ port }) => namedClient(port, 'worker'));
    for (const one of clients.slice(1)) await one.set('lock:a', token, 'EX', 900);
    const attempt = async (one: Redis) =>
      (await one.set('lock:a', 'next', 'EX', 900, 'NX')) && one.del('lock:a');
    await repeat(() => Promise.all(clients.map(attempt)));
    expect(rolesIn(await show(lab.target, 'lock:a'))).toEqual(['worker attempts']);
  });
});

describe.each(['etcd', 'zookeeper'])('%s', (system) => {
  const lab = useLab({ system });
  test('the listing says that there is no sample', async () => {
    expect((await operatorOf(lab.target).ls(...sampled)).stderr).toContain('no sample was taken');
  });
});

describe.each([
  { product: 'PostgreSQL', system: 'postgres', call: "pg_try_advisory_lock(hashtext('$'))" },
  { product: 'MariaDB', system: 'mysql', call: "GET_LOCK('$', 0)" },
  { product: 'MySQL', system: 'mysql', call: "GET_LOCK('$', 0)" },
] as const)('$product', ({ product, system, call }) => {
  if (product === 'MySQL') useCondaForgeServer('mysql', 'mysql-server=8.4.2', 'mysqld');
  const database = useDatabase(system);
  const tryLock = (name: string) => `SELECT ${call.replace('$', name)}`;

  if (product === 'MariaDB')
    test('a server that records no statements is refused', async () => {
      const { code, stderr } = await operatorOf(database.url()).run('ls', ...sampled);
      expect([code, stderr]).toEqual([5, expect.stringContaining('events_statements_current')]);
      await database.query(`UPDATE performance_schema.setup_consumers SET ENABLED = 'YES' WHERE NAME = 'events_statements_current';
      UPDATE performance_schema.setup_instruments SET ENABLED = 'YES' WHERE NAME LIKE 'statement/%'`);
    });

  test('a session that tries a lock is named for that lock alone, and takes it after the release', async () => {
    const [holder, twin, waiter] = [
      await database.session(),
      await database.session(),
      await database.session(),
    ];
    await holder.query(tryLock('stuck'));
    await twin.query(tryLock('healthy'));
    await repeat(() => waiter.query(tryLock('stuck')));
    const operator = operatorOf(database.url('reader'));
    expect((await operator.run('ls')).stdout.match(/not seen/g)).toHaveLength(2);
    const [first, second] = (await operator.ls(...sampled)).summary.stuck?.ranking ?? [];
    expect(first?.requests?.clients).toMatchObject([{ session: waiter.id, role: 'attempts' }]);
    expect(second?.requests?.clients).toEqual([]);
    const admin = operatorOf(database.url());
    const lock = (await admin.ls()).locks.find(({ name }) => name === first?.name);
    const guards = ['owner-connection', 'no-renewal', 'session-may-hold-newer-grant'];
    const output = await admin.release(lock, guards, '--end-session', '--verify=1s', ...sampled);
    expect(JSON.parse(output)).toMatchObject({
      verification: {
        work: { state: 'resumed', text: expect.stringContaining(waiter.id) as unknown },
      },
    });
  });

  test('a session that tries to take a row is named', async () => {
    await database.query(`CREATE TABLE shedlock (name varchar(64) PRIMARY KEY, lock_until timestamp NULL, locked_at timestamp NULL, locked_by varchar(64));
      INSERT INTO shedlock VALUES ('report', ${inSeconds(900)}, ${inSeconds(0)}, 'web-1')`);
    const waiter = await database.session();
    await repeat(() =>
      waiter.query(
        "UPDATE shedlock SET locked_by = 'hunter2' WHERE name = 'report' AND lock_until < locked_at",
      ),
    );
    const shown = await show(database.url('reader'), 'report');
    expect(JSON.parse(shown.stdout)).toMatchObject({
      requests: { clients: [{ session: waiter.id, role: 'attempts' }] },
    });
    expect(shown.stdout).not.toContain('hunter2');
  });

  test('an account that cannot see the statements is refused', async () => {
    const { code, stderr } = await operatorOf(database.url('stranger')).run('ls', ...sampled);
    expect([code, stderr]).toEqual([5, expect.stringContaining('grant')]);
  });
});
