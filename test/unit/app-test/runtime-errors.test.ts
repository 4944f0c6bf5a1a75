import { spawnSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { runtimeErrorIn } from '../../../src/app-test/instance/runtime-errors.ts';

const traceback = (error: string) =>
  `Traceback (most recent call last):\n  File "job.py", line 3, in <module>\n    lock.acquire()\n${error}\n`;

it.each([
  [traceback("NameError: name 'event' is not defined"), 'NameError'],
  [traceback('redis.exceptions.LockError: Unable to acquire lock'), undefined],
  [`${traceback('TypeError: only logged')}the lock is busy\n`, undefined],
  ['panic: runtime error: invalid memory address or nil pointer dereference\n', 'runtime error'],
  ['panic: redsync: failed to acquire lock\n', undefined],
  ['Exception in thread "main" java.lang.NullPointerException\n', 'NullPointerException'],
  ['Exception in thread "main" java.lang.IllegalStateException: busy\n', undefined],
])('reads %j as %s', (output, name) => {
  expect(runtimeErrorIn(output)).toBe(name);
});

it.each([
  ['null.release()', 'TypeError'],
  ['throw new Error("busy")', undefined],
  ['console.error(new TypeError("only logged")); throw new Error("busy")', undefined],
])('reads the end of the Node.js program %s as %s', (code, name) => {
  const { stderr } = spawnSync(process.execPath, ['-e', code], { encoding: 'utf8' });
  expect(runtimeErrorIn(stderr)).toBe(name);
});
