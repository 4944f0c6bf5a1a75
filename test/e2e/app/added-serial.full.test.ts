/** A file with its own invariant also gets `serial`, and a second run never repairs a lost update. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { stringify } from 'yaml';
import { expectExit, fixture, pointId, scratchFolder } from '../../helpers/app-harness.ts';

const balanceIs = (value: number) => ({
  command: { name: 'both-deposits', run: 'redis-cli -u ${db.url} GET balance', value },
});

function deposit(variant: string, ...invariants: object[]): string {
  const file = join(scratchFolder(), 'app.yaml');
  const command = ['sh', fixture('fenced-deposit.sh'), variant];
  const app = { command, env: { LOCK_URL: '${lock.url}', DB_URL: '${db.url}' } };
  const servers = { lock: { system: 'redis' }, dependencies: { db: { type: 'redis' } } };
  writeFileSync(file, stringify({ version: 1, name: 'deposit', app, ...servers, invariants }));
  return file;
}

const beforeWrite = ['--only', `pause:${pointId('SET balance', 'db')}`];

it('does not pass a lost update that the only invariant misses', async () => {
  const exists = { command: { name: 'exists', run: 'redis-cli -u ${db.url} EXISTS balance' } };
  const { codes, findings } = await expectExit(3, deposit('unfenced', exists), ...beforeWrite);
  expect([codes, findings]).toEqual([['invariant-unchecked'], []]);
});

it('runs a stale holder again that drew a token, was rejected, and failed', async () => {
  const serial = { serial: { name: 'same', ignore: ['fence'] } };
  const file = deposit('fenced', balanceIs(20), serial);
  const { trials } = await expectExit(0, file, '--only', `pause:${pointId('GET balance', 'db')}`);
  expect(trials[0]?.exercised).toContain('both-deposits');
});

it('convicts a failed instance whose ignored write the invariant reads', async () => {
  const serial = { serial: { name: 'same', ignore: ['balance'] } };
  const file = deposit('unfenced', balanceIs(20), serial);
  const { findings } = await expectExit(1, file, ...beforeWrite);
  expect(findings.map(({ invariant }) => invariant)).toContain('both-deposits');
});
