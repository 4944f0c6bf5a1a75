/** The current Redisson in two JVMs. test/soak/inspection/jvm-redisson.test.ts covers every kind of lock. */
import { beforeAll, expect, test } from 'vitest';
import { mavenTimeoutMs } from '../../../helpers/maven.ts';
import { useLab } from '../../../helpers/servers.ts';
import { observe } from '../liveness/observe.ts';
import type { ClientCommand } from './client-program.ts';
import { useCommands } from './commands.ts';
import { expectAlive, expectHandOver, expectHeld, hold, longLeaseMs } from './jvm-steps.ts';
import { redissonCommand, redissonVersions, startJvmForTest } from './jvm.ts';

const lab = useLab({ system: 'redis' });
const commands = useCommands(lab);
const leaseMs = 21_000;
let command: ClientCommand;

beforeAll(async () => {
  command = await redissonCommand(redissonVersions[0], lab.lab, leaseMs);
}, mavenTimeoutMs);

test('a live holder is never called dead, a killed one is found, and a waiter proceeds', async () => {
  const [live, doomed] = await Promise.all([startJvmForTest(command), startJvmForTest(command)]);
  const order = { kind: 'lock', key: 'order:1', name: 'order:1', convention: 'redisson', holds: 2 };
  const owner = await hold(doomed, order, longLeaseMs);
  await live.acquire('lock', 'renewed');
  await live.acquire('lock', 'fixed', leaseMs);
  await doomed.acquire('lock', 'killed');
  await doomed.kill();

  // These are observed in this process, because the leases could end before a command starts.
  const [fixed, killed] = await Promise.all([
    observe(lab.target, 'fixed'),
    observe(lab.target, 'killed'),
    expectAlive(commands, 'renewed'),
    expectHeld(commands, order, owner).then(() => expectHandOver(commands, order, live)),
  ]);
  // The record cannot show which holder is alive, so the guard passes for neither.
  const overdue = { verdict: 'undecided', outcome: 'not-renewed', guard: 'unknown' };
  expect([fixed, killed]).toEqual([overdue, overdue]);
});
