/** Failover with an open connection: the old primary still accepts writes, which are lost. */
import { expect, test } from 'vitest';
import { stringToText } from '../../../../../src/base/domain/text.ts';
import { useLab } from '../../../../helpers/servers.ts';
import { until } from '../../../../helpers/until.ts';
import { forever } from '../../../locks/backend/subject.ts';
import { openTarget, plainSeeder, rawRedis } from '../redis-seeder.ts';
import { recordedWatch } from '../../../../helpers/recorded-watch.ts';
import { operatorOf } from '../../sql/command-line.ts';

const lab = useLab({ system: 'redis-sentinel' });
const urlOf = (name: string): string =>
  `redis://127.0.0.1:${lab.lab.servers.find((server) => server.name === name)?.port ?? 0}`;

async function failOverUnderOpenConnection(): Promise<void> {
  const old = urlOf('redis');
  const seeder = plainSeeder(old);
  const backend = await openTarget(lab.target);
  const grant = await seeder.take(stringToText('moved:lock'), 'owner-1', 600_000);
  const seen = await backend.inspect(grant.ref, forever);
  if (seen === undefined || !backend.cleaning.can) throw new Error('the lock was just taken');
  const sentinel = rawRedis(urlOf('sentinel-1'));
  await sentinel.call('SENTINEL', 'FAILOVER', 'mymaster');
  await until('a sentinel names another primary', async () => {
    const named = await sentinel.call('SENTINEL', 'GET-MASTER-ADDR-BY-NAME', 'mymaster');
    return Array.isArray(named) && !old.endsWith(`:${String(named[1])}`);
  });
  const refused = {
    outcome: 'refused',
    reason: expect.stringMatching(
      /the sentinels now report \S+ as primary|is failing over this primary/,
    ) as string,
    reply: 'nothing was sent',
  };
  expect(await backend.release(seen, { timeoutMs: 5_000 }, forever)).toMatchObject(refused);
  expect(await backend.cleaning.clean(seen, { timeoutMs: 5_000 }, forever)).toMatchObject(refused);
  const probe = await backend.probe(forever);
  expect(probe).toMatchObject({
    server: { endpoint: old.replace('redis://', ''), role: { value: 'primary' } },
    writable: { can: false, reason: refused.reason },
  });
  expect(await seeder.isThere(grant)).toBe(true);
  sentinel.disconnect();
  await backend.close();
  await seeder.close();
}

test('the old primary refuses a release, while a recording and an undo apply to the new one', async () => {
  const watch = await recordedWatch(lab.target, 'lock:*');
  const old = rawRedis(urlOf('redis'));
  for (const name of ['lock:kept', 'lock:undone'])
    await old.set(name, '9f31c0a7d2e84b5fa1c6', 'EX', 600);
  await watch.recorded({ kind: 'taken' }, 2);
  await watch.stop();
  const operator = operatorOf(lab.target);
  const [lock] = (await operator.ls('lock:undone')).locks;
  const released = await operator.release(
    lock,
    ['owner-connection', 'no-renewal'],
    '--observe=off',
    '-o',
    'json',
  );
  old.disconnect();

  await failOverUnderOpenConnection();

  const { undoCommand } = JSON.parse(released) as { undoCommand: string };
  const undo = undoCommand.replaceAll("'", '').split(' ').slice(1);
  await until(
    'the failover has ended',
    async () => (await operator.run(...undo.slice(0, 3))).code === 0,
    60_000,
  );
  expect(await operator.run(...undo)).toMatchObject({ code: 0 });
  expect((await operator.ls('lock:undone')).locks).toHaveLength(1);
  expect((await operator.ls('lock:kept', '--recording', watch.file)).locks).toMatchObject([
    { heldForMs: { kind: 'known' } },
  ]);
});
