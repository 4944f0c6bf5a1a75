/** Sessions that others wait for. */
import { setTimeout as delay } from 'node:timers/promises';
import { beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { needsAttention } from '../../../../src/locks/model/diagnosis.ts';
import { Triage } from '../../../../src/on-call/triage/triage.ts';
import { relay } from '../../../helpers/tcp.ts';
import { until } from '../../../helpers/until.ts';
import { forever } from '../../locks/backend/subject.ts';
import { dialoguePlan, objections } from '../../on-call/release/dialogue-plan.ts';
import { operatorOf, sessionGuards } from './command-line.ts';
import {
  inspect,
  listAll,
  openSql,
  useOwnDatabase,
  type Session,
  type TestDatabase,
} from './database.ts';

const ending = { timeoutMs: 20_000, endSession: true };
const lockRow = "BEGIN; SELECT * FROM qrtz_locks WHERE lock_name = 'TRIGGER_ACCESS' FOR UPDATE";
const containing = (text: string) => expect.stringContaining(text) as string;

/** @param withCommands also run the slow tests, which start the command line */
export function describeBlockers(server: TestDatabase, withCommands = true) {
  const isMysql = server.system === 'mysql';
  /** InnoDB refreshes its tables only after 100 ms without a read. */
  const fresh = () => delay(isMysql ? 120 : 0);

  /** Resolves when the statement waits for a lock. `done` is whether it then succeeds. */
  async function block(session: Session, statement: string) {
    const done = session.query(statement).then(
      () => true,
      () => false,
    );
    const waiting = isMysql
      ? `SELECT 1 FROM information_schema.PROCESSLIST WHERE ID = ${session.id} AND (STATE LIKE '% lock'
          OR ID IN (SELECT trx_mysql_thread_id FROM information_schema.INNODB_TRX WHERE trx_state = 'LOCK WAIT'))`
      : `SELECT 1 FROM pg_locks WHERE pid = ${session.id} AND NOT granted`;
    await until('it waits', async () => {
      await fresh();
      return (await server.query(waiting)).count > 0;
    });
    return { done };
  }

  describe('blockers', () => {
    const database = useOwnDatabase(server, 'blockers');
    beforeAll(() =>
      database.query(`CREATE TABLE qrtz_locks (sched_name varchar(9), lock_name varchar(40) PRIMARY KEY);
        INSERT INTO qrtz_locks VALUES ('main', 'TRIGGER_ACCESS'); CREATE TABLE orders (id int PRIMARY KEY)`),
    );

    if (withCommands)
      test('a session that is idle with a row lock is the holder, and two commands let its waiter proceed', async () => {
        const [frozen, waiter] = [
          await database.session('node-a'),
          await database.session('node-b'),
        ];
        const operator = operatorOf(database.url());
        await frozen.query(lockRow);
        const { done } = await block(waiter, lockRow);
        const { locks, stderr } = await until(
          'it has been idle for long',
          async () => {
            const listing = await operator.ls('--stuck');
            return listing.locks[0]?.diagnosis?.verdict === 'suspect' && listing;
          },
          30_000,
        );
        expect(locks).toMatchObject([
          {
            name: `blocker:${frozen.id}`,
            holders: { value: [{ owner: frozen.id, application: 'node-a' }] },
            waiters: { list: [{ owner: waiter.id, application: 'node-b' }] },
            diagnosis: { cause: 'blocker', command: `fencepost show blocker:${frozen.id}` },
            chain: [
              { session: frozen.id, depth: 0, application: 'node-a' },
              { session: waiter.id, depth: 1, statement: containing('FROM qrtz_locks') },
            ],
          },
        ]);
        const [root, blocked] = locks[0]?.chain ?? [];
        for (const ms of [root?.transactionAgeMs, blocked?.waitedMs]) {
          expect(ms).toBeGreaterThanOrEqual(2000);
          expect(ms).toBeLessThan(120_000);
        }
        expect(stderr).toMatch(new RegExp(`session ${frozen.id} .*└─ session ${waiter.id} `, 's'));
        expect(stderr + JSON.stringify(locks)).not.toContain('TRIGGER_ACCESS');
        await operator.release(locks[0], sessionGuards, '--end-session');
        expect(await done).toBe(true);
      });

    test('a transaction that blocks ALTER TABLE, which blocks a reader, is the root of one chain', async () => {
      const [root, alter, reader] = [
        await database.session(),
        await database.session(),
        await database.session(),
      ];
      await root.query('BEGIN; SELECT * FROM orders');
      const altered = await block(alter, 'ALTER TABLE orders ADD COLUMN a int');
      const read = await block(reader, 'SELECT * FROM orders');
      const backend = await database.backend();
      expect((await listAll(backend)).locks).toMatchObject([
        {
          chain: [
            { session: root.id, depth: 0 },
            { session: alter.id, depth: 1, waitsFor: containing('table orders') },
            { session: reader.id, depth: 2 },
          ],
        },
      ]);
      const asked = { endSession: true };
      expect(await objections(backend, `blocker:${alter.id}`, asked)).toEqual(['owner-connection']);
      expect(await objections(backend, `blocker:${root.id}`)).toEqual(['end-session']);
      const seen = await inspect(backend, `blocker:${root.id}`);
      expect(await backend.release(seen, ending, forever)).toMatchObject({ outcome: 'released' });
      expect([await altered.done, await read.done]).toEqual([true, true]);
    });

    test('objects to ending a backup, and to letting a TRUNCATE run', async () => {
      const [dump, truncate, reader] = [
        await database.session('pg_dump'),
        await database.session(),
        await database.session(),
      ];
      await dump.query('BEGIN; SELECT * FROM orders');
      const truncated = await block(truncate, 'TRUNCATE TABLE orders');
      const read = await block(reader, 'SELECT * FROM orders');
      const backend = await database.backend();
      const [root, queued] = [`blocker:${dump.id}`, `blocker:${truncate.id}`];
      expect(await objections(backend, root, { endSession: true })).toEqual(['no-data-loss']);
      expect((await inspect(backend, root)).notes).toContainEqual(
        expect.objectContaining({ code: 'backup-blocks', text: containing(queued) }),
      );
      const seen = await inspect(backend, queued);
      expect(seen.blockedBy).toBeUndefined();
      await fresh();
      expect(await backend.release(seen, ending, forever)).toMatchObject({ outcome: 'released' });
      expect([await truncated.done, await read.done]).toEqual([false, true]);
      await dump.query('COMMIT');
    });

    test('objects to letting a column be dropped, and offers to end the waiter', async () => {
      await database.query('CREATE TABLE notes (id int, note text)');
      const [root, alter] = [await database.session(), await database.session()];
      await root.query('BEGIN; SELECT * FROM notes');
      const altered = await block(
        alter,
        "ALTER TABLE notes ADD COLUMN a varchar(9) DEFAULT 'x', DROP COLUMN note",
      );
      const backend = await database.backend();
      const { refusedBy } = await dialoguePlan(backend, `blocker:${root.id}`, { endSession: true });
      expect(refusedBy).toMatchObject([
        { name: 'no-data-loss', text: containing(`show blocker:${alter.id}`) },
      ]);
      const seen = await inspect(backend, `blocker:${alter.id}`);
      expect(seen.blockedBy).toBeUndefined();
      expect(await backend.release(seen, ending, forever)).toMatchObject({ outcome: 'released' });
      expect(await altered.done).toBe(false);
      await root.query('COMMIT');
      expect((await database.query('SELECT note FROM notes')).rows).toEqual([]);
    });

    if (withCommands)
      test('`ls --stuck` suggests no release that would let a TRUNCATE run', async () => {
        const [root, holder, truncate] = [
          await database.session(),
          await database.session(),
          await database.session(),
        ];
        const operator = operatorOf(database.url());
        await database.query('CREATE TABLE drafts (id int)');
        await root.query('BEGIN; SELECT * FROM orders; SELECT * FROM drafts');
        await holder.query(server.lock(7));
        await block(holder, 'ALTER TABLE drafts ADD COLUMN a int');
        await block(truncate, 'TRUNCATE TABLE orders');
        const locks = await until('both locks are stuck', async () => {
          const listing = await operator.ls('--stuck', '--observe', 'off');
          return listing.locks.length === 2 && listing.locks;
        });
        const advice = containing(`show blocker:${truncate.id}`);
        expect(locks.map(({ diagnosis }) => diagnosis)).toMatchObject([
          { advice, command: `fencepost show blocker:${root.id}` },
          { advice, command: 'fencepost show 7' },
        ]);
        expect((await operator.run('show', '7')).stdout).toContain('no-data-loss');
      });

    if (withCommands)
      test('for a migration that waits behind an idle transaction, show and release offer to end that transaction', async () => {
        const [root, migration] = [await database.session(), await database.session()];
        const [operator, name] = [
          operatorOf(database.url()),
          isMysql ? 'prisma_migrate' : '72707369',
        ];
        await root.query('BEGIN; SELECT * FROM orders');
        await migration.query(isMysql ? `DO GET_LOCK('${name}', 0)` : server.lock(Number(name)));
        const { done } = await block(migration, 'ALTER TABLE orders ADD COLUMN b int');
        const command = `fencepost release blocker:${root.id} --end-session --expect `;
        await until(
          'it has waited for long',
          async () => {
            const { locks } = await operator.ls('--stuck', '--observe', 'off', name);
            await fresh();
            return locks[0]?.diagnosis?.verdict === 'suspect';
          },
          30_000,
        );
        const [{ locks }, plan, shown] = await Promise.all([
          operator.ls('--stuck', '--observe', 'off', name),
          operator.run('release', name, '--end-session'),
          operator.run('show', name),
        ]);
        expect(locks).toMatchObject([
          {
            blockedBy: `blocker:${root.id}`,
            diagnosis: { cause: 'holder-blocked', command: `fencepost show ${name}` },
            notes: [{ code: 'migration-lock', text: containing('Prisma') }, {}],
          },
        ]);
        expect(plan).toMatchObject({ code: 5, stdout: containing(`show blocker:${root.id}`) });
        expect(shown.stdout).toContain(command);
        await root.query('ROLLBACK');
        expect(await done).toBe(true);
      });

    if (!isMysql)
      test("Flyway's lock names the session that its own index waits in", async () => {
        const [lock, index] = [await database.session(), await database.session()];
        await lock.query(
          'BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT pg_try_advisory_xact_lock(77433833903597)',
        );
        await block(index, 'CREATE INDEX CONCURRENTLY ON orders (id)');
        const chain = [{ session: lock.id }, { session: index.id }];
        const note = {
          code: 'holder-blocks',
          text: expect.stringMatching(`${index.id} .*transactional.lock=false`) as string,
        };
        expect((await listAll(await database.backend())).locks).toMatchObject([
          { ref: { name: `blocker:${lock.id}` }, chain },
          { chain, notes: [{ code: 'migration-lock' }, note] },
        ]);
      });

    if (!isMysql)
      test("a waiter that blocks the holder's own index is the session to end", async () => {
        const [holder, waiter, index] = [
          await database.session(),
          await database.session(),
          await database.session(),
        ];
        await holder.query(server.lock(77));
        await block(waiter, server.lock(77));
        const built = await block(index, 'CREATE INDEX CONCURRENTLY ON qrtz_locks (sched_name)');
        const backend = await database.backend();
        expect((await inspect(backend, '77')).blockedBy).toBe(`blocker:${waiter.id}`);
        expect(await objections(backend, '77', { endSession: true })).toContain('no-migration');
        const seen = await inspect(backend, `blocker:${waiter.id}`);
        expect(seen.blockedBy).toBeUndefined();
        await backend.release(seen, ending, forever);
        expect(await built.done).toBe(true);
      });

    test
      .runIf(isMysql)
      .each([
        'LOCK TABLES orders READ',
        'LOCK TABLES orders WRITE',
        'BEGIN; SELECT * FROM orders LOCK IN SHARE MODE',
      ])('%s blocks a writer', async (statement) => {
      const [root, writer] = [await database.session(), await database.session()];
      await root.query(statement);
      await block(writer, 'BEGIN; INSERT INTO orders (id) VALUES (1)');
      expect((await listAll(await database.backend())).locks).toMatchObject([
        { chain: [{ session: root.id }, { session: writer.id }] },
      ]);
    });

    test('a wait that ends during the observation is not stuck, and the next transaction is not ended', async () => {
      const [holder, waiter, backend] = [
        await database.session(),
        await database.session(),
        await database.backend(),
      ];
      await listAll(backend);
      await holder.query(lockRow);
      const first = await block(waiter, `${lockRow}; COMMIT`);
      const { locks } = await listAll(backend);
      const seen = await inspect(backend, `blocker:${holder.id}`);
      expect(locks.map(needsAttention)).toEqual([false]);
      await holder.query('COMMIT');
      await first.done;
      await holder.query(lockRow);
      await block(waiter, lockRow);
      const triage = new Triage(1);
      for (const lock of locks) triage.add(lock, 0);
      const { subjects, summary } = await triage.finish([backend], [], forever);
      expect([subjects.filter(({ lock }) => needsAttention(lock)), summary.undecided]).toEqual([
        [],
        [],
      ]);
      expect(await backend.release(seen, ending, forever)).toMatchObject({
        outcome: 'changed-hands',
      });
      await holder.query('COMMIT');
    });

    test('the number of statements does not depend on the waiters', async () => {
      let requests = 0;
      const counter = await relay(Number(new URL(server.url()).port), () => void (requests += 1));
      const backend = await openSql(database.url().replace(/:\d+\//, `:${counter.port}/`));
      onTestFinished(async () => {
        await backend.close();
        await counter.stop();
      });
      await (await database.session()).query(lockRow);
      await listAll(backend);
      const counts = [];
      let started = 0;
      for (const total of [1, 8]) {
        for (; started < total; started += 1)
          void (await database.session()).query(lockRow).catch(() => undefined);
        await until('all wait', async () => {
          await fresh();
          requests = 0;
          return (await listAll(backend)).locks[0]?.chain?.length === total + 1;
        });
        counts.push(requests);
      }
      expect(counts[1]).toBe(counts[0]);
    });

    test('an account without privileges gets the remedy, and never an empty answer', async () => {
      const [holder, waiter] = [await server.session(), await server.session()];
      const update = "UPDATE job_lease SET attempt = 2 WHERE name = 'contended'";
      await server.query("INSERT INTO job_lease VALUES ('contended', NULL, 1, NULL)");
      await holder.query(`BEGIN; ${update}`);
      await block(waiter, update);
      const [reader, stranger] = [
        await server.backend({ user: 'reader' }),
        await server.backend({ user: 'stranger' }),
      ];
      const name = `blocker:${holder.id}`;
      expect(await reader.release(await inspect(reader, name), ending, forever)).toMatchObject({
        outcome: 'refused',
      });
      if (isMysql) {
        expect((await listAll(stranger)).tally.outOfReach).toContainEqual(
          containing('grant PROCESS'),
        );
        await expect(inspect(stranger, name)).rejects.toMatchObject({ hint: 'grant PROCESS' });
      } else {
        const { evidence, chain } = await inspect(stranger, name);
        expect(chain).toMatchObject([{ state: undefined }, { session: waiter.id }]);
        expect(evidence[0]?.finding).toMatchObject({ remedy: 'grant pg_read_all_stats' });
      }
    });
  });
}
