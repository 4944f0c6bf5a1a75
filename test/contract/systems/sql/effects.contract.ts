/** The effects of a release that generated schemas do not show: accounts, values, progress and races. */
import { setTimeout as delay } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { until } from '../../../helpers/until.ts';
import { dialoguePlan, objections, doubts } from '../../on-call/release/dialogue-plan.ts';
import { execute, overriding } from '../../on-call/release/in-process.ts';
import { operatorOf } from './command-line.ts';
import { connect, openSql, type Session, type TestDatabase } from './database.ts';

const jobs = `CREATE TABLE jobs (id varchar(9) PRIMARY KEY, status varchar(9), locked_by varchar(9), locked_at timestamp NULL, cost decimal(5, 1));
  INSERT INTO jobs VALUES ('1', 'done', NULL, NULL, 0), ('2', 'queued', NULL, NULL, 0), ('3', 'running', 'w', '2020-01-01', 0)`;
const ledger =
  'CREATE TABLE ledger (job varchar(9), FOREIGN KEY (job) REFERENCES jobs (id) ON DELETE CASCADE)';
const entry = "INSERT INTO ledger VALUES ('3')";
const deletion = { edit: { set: [], deletes: true } };
const containing = (text: string) => expect.stringContaining(text) as string;

function requeue(values: Record<string, string> = {}) {
  const all = { status: 'queued', locked_by: 'NULL', locked_at: 'NULL', ...values };
  return { edit: { set: Object.entries(all).map((pair) => pair.join('=')), deletes: false } };
}

/** Repeats the statement five times a second until `work` has ended. */
async function whileRunning<T>(session: Session, statement: string, work: Promise<T>) {
  while (await Promise.race([work.then(() => false), delay(200, true)]))
    await session.query(statement);
  return work;
}

export function testEffects(server: TestDatabase) {
  const isMysql = server.system === 'mysql';
  let databases = 0;

  async function seeded(...statements: string[]) {
    const name = `effects_${++databases}`;
    await server.query(`CREATE DATABASE ${name}`);
    const url = (user?: string) => server.url(user).replace(/\w+$/, name);
    const session = async () => {
      const opened = await connect(url());
      onTestFinished(opened.close);
      return opened;
    };
    const open = async (user?: string, convention?: string) => {
      const opened = await openSql(url(user), convention);
      onTestFinished(() => opened.close());
      return opened;
    };
    const admin = await session();
    await admin.query(statements.join('; '));
    const rows = async (statement: string) => (await admin.query(statement)).rows;
    return { url, session, open, admin, rows, backend: await open() };
  }

  test('a cascade requires an override, and its undo reports the lost rows', async () => {
    const { url, rows } = await seeded(jobs, ledger, entry, entry);
    const operator = operatorOf(url());
    const flags = ['--delete-row', '--observe=1ms'];
    const plan = await operator.run(
      'release',
      'jobs:3',
      ...flags,
      '--override=owner-connection=stopped',
    );
    expect(plan).toMatchObject({ code: 5, stdout: containing('cannot undo') });
    expect(plan.stdout).toMatch(/^ +Effect: .*2 rows of ledger/m);
    const lock = { name: 'jobs:3', expectGrant: /--expect (s1\S+)/.exec(plan.stdout)?.[1] ?? '' };
    const released = await operator.release(lock, ['owner-connection', 'side-effects'], ...flags);
    const place = /--undo '(.*?)'/.exec(released)?.[1] ?? '';
    const undo = await operator.run(
      'release',
      '--undo',
      place,
      '--execute',
      '--confirm=jobs:3',
      '-o',
      'json',
    );
    expect(undo.code).toBe(3);
    expect(JSON.parse(undo.stdout)).toMatchObject({
      result: { outcome: 'partly-restored', notRestored: [containing('2 rows of ledger')] },
    });
    expect(await rows("SELECT status FROM jobs WHERE id = '3'")).toEqual([['running']]);
  });

  test('a row that refers to the claim only after the plan prevents the release', async () => {
    const { backend, rows } = await seeded(jobs, ledger);
    const plan = await dialoguePlan(backend, 'jobs:3', deletion);
    expect(plan.preview).toMatchObject({ effects: [], undo: { can: true } });
    await rows(entry);
    expect(await execute(backend, plan)).toMatchObject({ outcome: 'refused' });
    expect(await rows('SELECT * FROM ledger')).toEqual([['3']]);
  });

  test('what the account cannot read is unknown, and no undo is promised', async () => {
    const { open, rows } = await seeded(
      jobs,
      ledger,
      entry,
      'CREATE USER narrow; GRANT SELECT, UPDATE, DELETE ON jobs TO narrow',
    );
    const plan = async () => (await dialoguePlan(await open('narrow'), 'jobs:3', deletion)).preview;
    if (isMysql) {
      // MySQL 8.4 shows its foreign keys without PROCESS.
      const isMariaDb = String(await rows('SELECT VERSION()')).includes('MariaDB');
      const missing = isMariaDb ? ['PROCESS', 'TRIGGER'] : ['TRIGGER'];
      const { effects = [], undo } = await plan();
      expect(effects.filter(({ kind }) => kind === 'unknown').map(({ text }) => text)).toEqual(
        missing.map(containing),
      );
      expect(undo).toMatchObject({ can: false });
      await rows('GRANT SELECT ON ledger TO narrow');
      expect((await plan()).effects).toContainEqual(
        expect.objectContaining({ kind: 'cascade', rows: 1 }),
      );
      await rows(
        'REVOKE SELECT ON ledger FROM narrow; GRANT PROCESS ON *.* TO narrow; GRANT TRIGGER ON jobs TO narrow',
      );
    }
    expect(await plan()).toMatchObject({
      effects: [{ kind: 'cascade', object: 'ledger', rows: undefined, harm: 'loses-data' }],
      undo: { can: false },
    });
  });

  test.each(['sync-jobs', 'tâches_jobs'])('finds the foreign keys of %s', async (name) => {
    const quote = isMysql ? '`' : '"';
    const schema = [jobs, ledger, entry]
      .join('; ')
      .replaceAll('jobs', quote + name + quote)
      .replaceAll('ledger', `${quote}a b${quote}`);
    const { preview } = await dialoguePlan((await seeded(schema)).backend, `${name}:3`, deletion);
    expect(preview.effects).toContainEqual(expect.objectContaining({ object: 'a b', rows: 1 }));
  });

  if (isMysql)
    test('the effects of a write through a view are unknown', async () => {
      const { open } = await seeded(
        jobs,
        'CREATE VIEW leases AS SELECT id, locked_by, locked_at FROM jobs',
      );
      const backend = await open(
        undefined,
        'table: leases, columns: { name: id, owner: locked_by, acquired: locked_at }',
      );
      expect((await dialoguePlan(backend, '3')).preview).toMatchObject({
        effects: [{ kind: 'view' }],
        undo: { can: false },
      });
    });

  test('a value that workers would not look for requires a confirmation', async () => {
    const { backend } = await seeded(jobs);
    for (const status of ['qeued', 'QUEUED', 'pending', 'NULL'])
      expect(await objections(backend, 'jobs:3', requeue({ status })), status).toContain(
        'side-effects',
      );
    expect(await objections(backend, 'jobs:3', requeue({ locked_by: '' }))).toEqual([
      'side-effects',
    ]);
    expect(await objections(backend, 'jobs:3', requeue())).toEqual([]);
    expect(await dialoguePlan(backend, 'jobs:3', requeue({ status: 'failed' }))).toMatchObject({
      refusedBy: [],
      preview: { effects: [{ kind: 'foreign-value', object: 'status' }] },
    });
  });

  test('a value that the database has changed is not verified', async () => {
    const { backend } = await seeded(jobs);
    const plan = await dialoguePlan(backend, 'jobs:3', requeue({ cost: '1.26' }));
    expect(await execute(backend, plan)).toMatchObject({
      exitCode: 3,
      result: { stored: ['status=queued', 'locked_by=NULL', 'locked_at=NULL', 'cost=1.3'] },
      verification: { outcome: 'unknown', note: containing('cost=1.3') },
    });
  });

  if (isMysql)
    test('a truncation is predicted and reported', async () => {
      onTestFinished(async () => {
        await server.query('SET GLOBAL sql_mode = DEFAULT');
      });
      const { backend } = await seeded(jobs, "SET GLOBAL sql_mode = ''");
      const request = requeue({ status: 'failed_for_good' });
      expect(await objections(backend, 'jobs:3', request)).toEqual(['side-effects']);
      const plan = await dialoguePlan(backend, 'jobs:3', {
        ...request,
        ...overriding('side-effects'),
      });
      expect(await execute(backend, plan)).toMatchObject({
        exitCode: 3,
        result: { altered: [containing('status=failed_fo ')] },
      });
    });

  test('an undo changes no row of a table without a key if it could be either of two', async () => {
    const { backend, rows } = await seeded(jobs.replace(' PRIMARY KEY', ''));
    const report = await execute(backend, await dialoguePlan(backend, 'jobs:3', requeue()));
    const result = await report.undo(() =>
      rows("INSERT INTO jobs SELECT * FROM jobs WHERE id = '3'"),
    );
    expect(result).toMatchObject({ outcome: 'changed-hands' });
    expect(await rows("SELECT status FROM jobs WHERE id = '3'")).toEqual([['queued'], ['queued']]);
  });

  test('no undo is promised for a lock that shares its name with a free row', async () => {
    const { open } = await seeded(jobs.replace(' PRIMARY KEY', '').replace("'2'", "'3'"));
    const backend = await open(
      undefined,
      'table: jobs, columns: { name: id, owner: locked_by, acquired: locked_at }',
    );
    expect((await dialoguePlan(backend, '3', requeue())).preview).toMatchObject({
      effects: [{ kind: 'shared-key' }],
      undo: { can: false },
    });
  });

  test('a recent claim requires a statement, and one whose worker writes to another table an override', async () => {
    const { backend, admin } = await seeded(jobs, ledger);
    const observed = objections(backend, 'jobs:3', { ...requeue(), observe: 1500 });
    expect(await whileRunning(admin, entry, observed)).toEqual(['no-renewal']);
    await admin.query("UPDATE jobs SET locked_at = now() WHERE id = '3'");
    expect(await doubts(backend, 'jobs:3', requeue())).toEqual(['owner-connection']);
  });

  test('a transaction is not ended while it runs statements, or if it has run one since the plan', async () => {
    const { backend, admin, rows } = await seeded(jobs);
    const work = "UPDATE jobs SET cost = cost + 1 WHERE id = '1'";
    await admin.query(`BEGIN; ${work}`);
    const plan = () =>
      dialoguePlan(backend, `blocker:${admin.id}`, {
        endSession: true,
        observe: 2500,
        ...overriding('owner-connection'),
      });
    expect(await whileRunning(admin, work, plan())).toMatchObject({
      refusedBy: [{ name: 'no-renewal' }],
      preview: { effects: [{ kind: 'session' }, { kind: 'progress' }] },
    });
    const idle = await plan();
    expect(idle.refusedBy).toEqual([]);
    expect(
      await whileRunning(
        admin,
        work,
        admin.query(work).then(() => execute(backend, idle)),
      ),
    ).toMatchObject({ outcome: 'refused' });
    expect(await rows('SELECT id FROM jobs WHERE cost > 1')).toEqual([['1']]);
  });

  test('names the session that still blocks the waiter', async () => {
    const { backend, session } = await seeded(jobs);
    const [first, second, waiter] = [await session(), await session(), await session()];
    for (const reader of [first, second]) await reader.query('BEGIN; SELECT * FROM jobs');
    void waiter.query('ALTER TABLE jobs ADD COLUMN note text').catch(() => undefined);
    const plan = await until('the waiter is blocked', async () => {
      // InnoDB refreshes its tables only after 100 ms without a read.
      await delay(120);
      const made = await dialoguePlan(backend, `blocker:${first.id}`, { endSession: true });
      return made.detail.chain?.length === 2 && made;
    });
    expect((await execute(backend, plan)).verification?.stillBlocked).toContain(
      `blocker:${second.id}`,
    );
  });
}
