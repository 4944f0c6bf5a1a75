/** Interrupts a run at selected points. test/soak/scenarios/cut-short.test.ts covers all points. */
import { beforeAll, expect, test } from 'vitest';
import { expectHealed } from '../../helpers/cut-short.ts';
import { redisDo } from '../../helpers/redis.ts';
import { useLab } from '../../helpers/servers.ts';

const server = useLab({ system: 'redis', options: { 'enable-debug-command': 'local' } });

beforeAll(async () => {
  const keys = ['fencepost-run', 'expire-order/o-42'].map((key) => ['SET', key, 'of others']);
  expect(await redisDo(server, ...keys)).toEqual(['+OK', '+OK']);
});

test.each([
  ['SIGKILL', 'write:1', 'before anything is done'],
  ['SIGKILL', 'write:7', 'while its workers start'],
  ['SIGKILL', 'step:3', 'with a worker stopped'],
  ['SIGSTOP', 'write:11', 'about to pause a worker'],
  ['SIGSTOP', 'step:6', 'with two owners under way'],
] as const)('%s of a run at %s, %s, leaves nothing after heal', async (signal, moment, _) => {
  await expectHealed(server, 'paused-holder-resumes', moment, signal);
});
