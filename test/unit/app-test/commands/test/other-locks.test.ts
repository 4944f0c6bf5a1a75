import { expect, it } from 'vitest';
import { erasesLocks } from '../../../../../src/app-test/commands/test/other-locks.ts';

it.each([
  ['redis-cli -u ${lock.url} flushall', 'lock:a', true],
  ['redis-cli -u ${lock.url} DEL stock', 'lock:a', false],
  ['etcdctl del "" --prefix', '/locks/a', true],
  ['etcdctl del --prefix /locks', '/locks/a', true],
  ['etcdctl del /seats --prefix', '/locks/a', false],
  ['zkCli.sh deleteall /locks', '/locks/a', true],
  ['DROP TABLE IF EXISTS orders, "shedlock";', 'public.shedlock', true],
  ['DELETE FROM public.shedlock', 'shedlock', true],
  ["DELETE FROM shedlock WHERE name = 'mine'; TRUNCATE orders", 'shedlock', false],
])('%s erases %s: %s', (step, name, expected) => {
  expect(erasesLocks(step, [name])).toBe(expected);
});
