import { expect, it } from 'vitest';
import { expectExit } from '../../helpers/app-harness.ts';

it.each([
  ['postgres', 'if true; then', /syntax error/i],
  ['redis', 'no-such-client SET lock 1 || exit 0', /no-such-client.*not found/],
  ['redis', ['no-such-program'], /no-such-program.*no such file/i],
])('reports a command that cannot run as a crash (%s, %s)', async (system, command, cause) => {
  const app = { command, env: { LOCK_URL: '${lock.url}' } };
  const spec = { version: 1, name: 'broken', app, lock: { system } };
  const { codes, stdout } = await expectExit(3, spec, '--max-pairs', '0');
  expect([codes, stdout]).toEqual([['program-crashed'], expect.stringMatching(cause)]);
});
