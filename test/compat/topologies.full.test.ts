/** JSON fields and exit codes that differ on Sentinel, Cluster and Redlock. */
import { Redis } from 'ioredis';
import { afterAll, expect, test } from 'vitest';
import { expectJson } from './baseline.ts';
import { Workspace, type Lab } from './workspace.ts';

const workspace = new Workspace();
afterAll(() => workspace.close());

/** Sends a command to every server, and counts those that accept it. */
async function sendToAll({ servers }: Lab, command: string): Promise<number> {
  const [name = '', ...args] = command.split(' ');
  const replies = await Promise.allSettled(
    servers.map(({ port }) => {
      const redis = new Redis(port, '127.0.0.1');
      return redis.call(name, args).finally(() => {
        redis.disconnect();
      });
    }),
  );
  return replies.filter(({ status }) => status === 'fulfilled').length;
}

test.each([
  ['redis-sentinel', 1],
  ['redis-cluster', 1],
  ['redlock', 5],
])('ls, show, audit and release on %s', async (topology, copies) => {
  const lab = await workspace.labUp(topology);
  const json = (command: string) => workspace.run(`${command} --target ${lab.target} -o json`);
  // Machine load must not trigger a failover.
  await sendToAll(lab, 'SENTINEL SET mymaster down-after-milliseconds 60000');
  await sendToAll(lab, 'CONFIG SET cluster-node-timeout 60000');
  expect(await sendToAll(lab, 'SET lock:order 9f31c0aa55e2417d PX 3000000')).toBe(copies);

  expectJson(`ls-${topology}`, await json('ls'), 0);
  expectJson(`show-${topology}`, await json('show lock:order --observe 100ms'), 0);
  expectJson(`audit-${topology}`, await json('audit'), 1, /\.(?:id|severity)$/);

  const release = 'release lock:order --observe 100ms';
  const plan = await json(release);
  expectJson(`release-refused-${topology}`, plan, 5, /\.(?:guards\[\]\.name|executed)$/);
  const { expectGrant: token } = JSON.parse(plan.stdout) as { expectGrant: string };
  const execute = `${release} --execute --expect ${token} --confirm lock:order --reason maintenance --verify 100ms --override no-renewal=owner-was-stopped --override owner-connection=owner-was-stopped`;
  expectJson(`release-${topology}`, await json(execute), 0);
});
