/** From a repository to a verdict, with no edit. */
import { expect, it } from 'vitest';
import { apiKey, couponProject, ownServer, project } from '../../e2e/app/coupon-project.ts';
import { fixture } from '../../helpers/app-harness.ts';
import type { AppReport } from '../../../src/chaos/model/app-report.ts';
import { rowsOf } from '../../helpers/postgres.ts';
import { useLab } from '../../helpers/servers.ts';
import { fewTrials } from '../size.ts';

const database = useLab({ system: 'postgres' });

it.each([
  ['faulty', 1, ['one-mail-post-send', 'same-as-serial']],
  ['fixed', 0, []],
])(
  'gives the %s coupon service its verdict, and leaves its database alone',
  async (variant, exitCode, violated) => {
    const { seen, address } = await ownServer();
    const coupons = couponProject(database.target, address);
    const init = await coupons.run(
      `fencepost test init --detect --setup 'npm run migrate' --setup 'npm run seed' --trigger 'POST /coupons/LAST1/redeem' \\
      --header 'x-api-key: ${apiKey}' --body '{"email":"a@example.com"}' -- npm start -- ${variant}`,
    );
    expect(init.code, init.stderr).toBe(0);
    const { code, stdout, stderr } = await coupons.run(
      `fencepost test --lab --fail-fast --output json ${exitCode === 0 ? fewTrials.join(' ') : ''}`,
    );
    expect(code, stdout).toBe(exitCode);
    expect(stderr).not.toContain('warning');
    const { findings } = JSON.parse(stdout) as AppReport;
    expect(findings.map(({ invariant }) => invariant).sort()).toEqual(violated);
    expect(
      await rowsOf(database.target, "SELECT tablename FROM pg_tables WHERE schemaname = 'public'"),
    ).toEqual([]);
    expect(seen.connections).toBe(0);
  },
);

it('finds a job whose lock is in its database', async () => {
  const job = project({
    'setup.sql': 'CREATE TABLE account (balance int); INSERT INTO account VALUES (0);',
    'job.mjs': `import pg from 'pg';
      const db = new pg.Client(process.env.DATABASE_URL);
      await db.connect();
      const { rows } = await db.query('SELECT balance FROM account');
      await db.query('SELECT pg_advisory_lock(7)');
      await db.query('UPDATE account SET balance = $1', [rows[0].balance + 1]);
      await db.query('SELECT pg_advisory_unlock(7)');
      await db.end();`,
  });
  const init = await job.run('fencepost test init --detect --setup setup.sql -- node job.mjs');
  expect(init.code, init.stderr).toBe(0);
  expect(job.file()).toMatchObject({ app: { mode: 'job' }, lock: { system: 'postgres' } });
  expect((await job.run('fencepost test --lab --fault overlap')).code).toBe(1);
});

it('gives a service that sends mail a stub, and finds the second message', async () => {
  const service = project({
    '.env.example':
      'DATABASE_URL=postgres://db.invalid/shop\nEMAIL_HOST=smtp.invalid\nEMAIL_PORT=587\nEMAIL_USE_TLS=true\n',
    'setup.sql': 'CREATE TABLE invoice AS SELECT false AS sent;',
    'app.py': `import os, smtplib, psycopg
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        with psycopg.connect(os.environ["DATABASE_URL"], autocommit=True) as db:
            if not db.execute("SELECT sent FROM invoice").fetchone()[0]:
                with smtplib.SMTP(os.environ["EMAIL_HOST"], int(os.environ["EMAIL_PORT"])) as mail:
                    if os.environ["EMAIL_USE_TLS"] == "true": mail.starttls()
                    mail.sendmail("shop@example.com", "anna@example.com", "Subject: Invoice\\n\\nPay.")
                db.execute("UPDATE invoice SET sent = true")
        self.send_response(204)
        self.end_headers()
ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler).serve_forever()
`,
  });
  const init = await service.run(
    "fencepost test init --detect --setup setup.sql --trigger 'POST /send' -- /usr/bin/python3 app.py",
  );
  expect(init.code, init.stderr).toBe(0);
  expect(service.file()).toMatchObject({ dependencies: { smtp: { type: 'smtp' } } });
  const { code, stdout } = await service.run('fencepost test --lab --fail-fast -o json');
  expect(code).toBe(1);
  expect((JSON.parse(stdout) as AppReport).findings).toMatchObject([
    { differences: [{ table: 'SMTP message', run: 'concurrent' }] },
  ]);
});

it('finds a queue worker', async () => {
  const command = `node ${fixture('queue-worker.js')}`;
  const worker = project({ '.env.example': 'LOCK_URL=redis://redis.invalid\nMAIL_URL=\n' });
  const init = await worker.run(
    `fencepost test init --detect --setup '${command} add' -- ${command}`,
  );
  expect(init.code, init.stderr).toBe(0);
  expect(worker.file()).toMatchObject({
    app: { mode: 'service', enqueue: `${command} add` },
    dependencies: { mail: { type: 'http' } },
  });
  expect(worker.text()).not.toContain('trigger');
});

it('starts a service that creates its own tables before it loads the rows', async () => {
  const service = project({
    'rows.sql': 'INSERT INTO stock VALUES (1);',
    'server.mjs': `import { createServer } from 'node:http';
      import pg from 'pg';
      const db = new pg.Pool();
      await db.query('CREATE TABLE IF NOT EXISTS stock (n int)');
      createServer((_, response) => db.query('UPDATE stock SET n = n - 1').then(() => response.end()))
        .listen(process.env.PORT, '127.0.0.1');`,
  });
  const init = await service.run(
    "fencepost test init --detect --setup rows.sql --trigger 'POST /buy' -- node server.mjs",
  );
  expect(init.code, init.stderr).toBe(0);
  expect(service.file()).toMatchObject({
    prepare: [{ start: 'app' }, { sql: { file: 'rows.sql' } }],
  });
  expect(service.text()).not.toMatch(/^lock:/m);
  const { code, stdout } = await service.run('fencepost test --lab');
  expect(code, stdout).toBe(0);
});

it('starts sentinels for a job that names its own, and never contacts those', async () => {
  const { seen, address } = await ownServer();
  const job = project({
    '.env.example': `REDIS_SENTINELS=${address},${address}\nREDIS_MASTER=main\n`,
    'job.mjs': `import Redis from 'ioredis';
      const sentinels = process.env.REDIS_SENTINELS.split(',')
        .map((one) => one.split(':'))
        .map(([host, port]) => ({ host, port: Number(port) }));
      const redis = new Redis({ sentinels, name: process.env.REDIS_MASTER });
      const count = Number(await redis.get('count'));
      while (!(await redis.set('lock:count', crypto.randomUUID(), 'PX', 2000, 'NX')))
        await new Promise((resolve) => setTimeout(resolve, 50));
      await redis.set('count', count + 1);
      await redis.del('lock:count');
      redis.disconnect();`,
  });
  const init = await job.run('fencepost test init --detect -- node job.mjs');
  expect(init.code, init.stderr).toBe(0);
  expect(job.file()).toMatchObject({ lock: { system: 'redis-sentinel' } });
  const { code, stdout } = await job.run('fencepost test --lab --fault overlap --fail-fast');
  expect([code, seen.connections], stdout).toEqual([1, 0]);
});

it('reports a missing lock, and no failure, for a job that needs its sentinels but locks nothing', async () => {
  const job = project({
    '.env.example': 'REDIS_SENTINELS=a:26379\nREDIS_MASTER=main\nREDIS_URL=redis://b\n',
    'job.mjs': `import Redis from 'ioredis';
      const [host, port] = process.env.REDIS_SENTINELS.split(',')[0].split(':');
      const options = { name: process.env.REDIS_MASTER, sentinelRetryStrategy: () => null };
      await new Redis({ sentinels: [{ host, port: Number(port) }], ...options }).get('count');
      await new Redis(process.env.REDIS_URL).incr('count');
      process.exit();`,
  });
  const { stdout, stderr } = await job.run('fencepost test init --detect -- node job.mjs');
  expect(stdout + stderr).not.toContain('the program failed');
  expect(job.file()).toMatchObject({ lock: { system: 'redis-sentinel' } });
});
