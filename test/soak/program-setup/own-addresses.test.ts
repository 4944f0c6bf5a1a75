/** Programs that keep the addresses of the team's real servers. Each runs in a network namespace of the test. */
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { parse, stringify } from 'yaml';
import { mailerOn } from '../../e2e/app/topology-apps.ts';
import { scratchFolder } from '../../helpers/app-harness.ts';
import { program } from '../../helpers/fencepost.ts';
import { nsContext, startNsCluster } from '../../helpers/nscluster.ts';

const mysql2 = createRequire(import.meta.url).resolve('mysql2');
const members = (port: number) => [1, 2, 3].map((one) => `10.77.0.1${one}:${port}`).join();

it.each([
  ['sentinel', 'redis-sentinel', members(26_379), 'lose-primary'],
  ['cluster', 'redis-cluster', '10.77.0.11:6379', 'lose-primary'],
  ['etcd', 'etcd', members(2379), 'change-leader'],
  ['zk', 'zookeeper', members(2181), 'change-leader'],
] as const)(
  'follows a failover of a live %s at its own addresses',
  async (kind, system, hosts, fault) => {
    const cluster = await startNsCluster(kind);
    onTestFinished(cluster.stop);
    const env = { LOCK_HOSTS: hosts, MAIL_URL: 'http://mail.internal' };
    const dependencies = { mail: { type: 'http', at: 'mail.internal:80' } };
    const spec = { ...mailerOn(system, 'no-key', {}, env), dependencies };
    writeFileSync(join(cluster.folder, 'app.yaml'), stringify(spec));
    const faults = ['--fault', fault, '--allow', fault, '--max-points', '1', '--max-pairs', '0'];
    const test = [
      'test',
      'app.yaml',
      ...nsContext,
      ...faults,
      '--allow-writes',
      'lock',
      '--fail-fast',
    ];
    const { code, output } = await cluster.act('x', process.execPath, program, ...test);
    expect([code, output]).toEqual([1, expect.stringContaining('VIOLATED one-mail')]);
    expect(cluster.read('commands.log')).toContain(' kill ');
  },
);

/** Runs a script that has `fencepost` as a function. @returns its standard output */
function inOwnNetwork(folder: string, script: string): string {
  const lines = ['ip link set lo up', `fencepost() { "${process.execPath}" "${program}" "$@"; }`];
  return execFileSync('unshare', ['--net', 'bash', '-c', [...lines, script].join('\n')], {
    cwd: folder,
    env: { ...process.env, XDG_STATE_HOME: folder },
    encoding: 'utf8',
    stdio: 'pipe',
  });
}

it("keeps a step's own login away from the server of a dependency with a url", () => {
  const folder = scratchFolder();
  const spec = (step: string, at?: string) =>
    stringify({
      version: 1,
      name: 'shop',
      app: { command: ['psql', '${db.url}', '-c', 'UPDATE stock SET n = 0'] },
      dependencies: { db: { type: 'postgres', url: '${env.TEST_URL}', at } },
      setup: [{ command: step }],
      invariants: [{ sql: { name: 'sold-out', on: 'db', query: 'SELECT n FROM stock', value: 0 } }],
    });
  const seed = 'psql ${db.url} -c "DROP TABLE IF EXISTS stock; CREATE TABLE stock AS SELECT 1 n"';
  writeFileSync(join(folder, 'seed.yaml'), spec(seed));
  writeFileSync(join(folder, 'erase.yaml'), spec('psql "$(cat real)" -c "TRUNCATE orders"'));
  writeFileSync(join(folder, 'at.yaml'), spec(seed, 'localhost:5432'));
  const printed = inOwnNetwork(
    folder,
    `server=$(fencepost lab up postgres); trap 'fencepost lab down --all >&2' EXIT
    psql -q "$server" -c 'CREATE DATABASE shop' -c 'CREATE DATABASE shop_test'
    echo "\${server%/*}/shop" >real; export TEST_URL=\${server%/*}/shop_test
    psql -q "$(cat real)" -c 'CREATE TABLE orders AS SELECT 1 id'
    for file in seed erase at; do fencepost test $file.yaml --lab --list --fault overlap --allow-writes db,db/shop,db/shop_test >&2; echo $?; done
    psql -At "$(cat real)" -c 'SELECT count(*) FROM orders'`,
  );
  expect(printed.trim().split('\n')).toEqual(['0', '3', '5', '1']);
});

it('recognizes clients that wait for a greeting, or that send their first request late', () => {
  const folder = scratchFolder();
  writeFileSync(
    join(folder, 'job.py'),
    `import smtplib, socket, subprocess, time
cache = socket.create_connection(('localhost', 7100))
time.sleep(1.5)
cache.sendall(b'*2\\r\\n$4\\r\\nINCR\\r\\n$4\\r\\nruns\\r\\n')
cache.recv(1000)
subprocess.run(['${process.execPath}', '-e', "require('${mysql2}').createConnection('mysql://shop:secret@sql.internal:4000/shop').query('SELECT 1', () => process.exit())"])
smtplib.SMTP('mail.internal', 4025).sendmail('a@example.com', 'b@example.com', 'Subject: hi')`,
  );
  inOwnNetwork(folder, 'fencepost test init --detect -- /usr/bin/python3 job.py');
  expect(parse(readFileSync(join(folder, 'fencepost.app.yaml'), 'utf8'))).toMatchObject({
    dependencies: {
      redis: { at: 'localhost:7100' },
      db: { type: 'mysql', at: 'sql.internal:4000' },
      smtp: { at: 'mail.internal:4025' },
    },
  });
});
