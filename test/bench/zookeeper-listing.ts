/** Reading many ZooKeeper lock queues, and one long queue. */
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import zooKeeper from 'node-zookeeper-client';
import { compare, type Bench, type Contestant, type Row } from './bench.ts';
import { fencepost, floor, measure } from './child.ts';
import { withLab } from './lab.ts';

const contenders = 3;
/** Number of concurrent writers. */
const writers = 100;

export const zooKeeperListing: Bench = {
  name: 'zookeeper',
  about: 'ls over 20,000 ZooKeeper locks with 3 contenders each, beside a bare walk',
  run: ({ sizes, ...options }) =>
    withLab('zookeeper', async ({ target }, port) => {
      const locks = sizes.zookeeperLocks;
      options.tell(`zookeeper: writing ${locks} locks`);
      // Contenders are ephemeral: they live as long as this session.
      const session = await fill(port, locks);
      const list = (args: readonly string[]): Contestant['measure'] => {
        return (build) => measure(fencepost(build, ['ls', '--target', target, ...args], locks));
      };
      const goal = { ratio: 1, peakMib: 150 };
      try {
        return await compare(
          'zookeeper',
          {
            name: 'bare walk',
            measure: () => measure(floor('zookeeper', [String(port)], locks * (contenders + 1))),
          },
          [
            { name: 'ls -o name', goal, measure: list(['-o', 'name']) },
            { name: 'ls (table)', goal, measure: list([]) },
            { name: 'ls -o jsonl', goal: { peakMib: 150 }, measure: list(['-o', 'jsonl']) },
          ],
          options,
        );
      } finally {
        session.close();
      }
    }),
};

export const zooKeeperQueue: Bench = {
  name: 'zk-queue',
  about: 'ls and show of 50,000 ZooKeeper waiters, beside the same with 5,000',
  run: ({ sizes, ...options }) =>
    withLab('zookeeper', async ({ target }, port) => {
      const long = sizes.zookeeperWaiters;
      const short = Math.floor(long / 10);
      options.tell(`zk-queue: writing ${long + short} waiters`);
      const session = await fill(port, 0);
      try {
        for (const waiters of [short, long]) await fillQueue(session, waiters);
        const rows: Row[] = [];
        for (const [command, ...flags] of [
          ['ls'],
          ['show', '--verbose', '--observe', 'off'],
        ] as const) {
          const on = (waiters: number): Contestant => ({
            name: `${command}, ${waiters} waiters`,
            goal: { ratio: 12, peakMib: 150 },
            measure: (build) =>
              measure(
                fencepost(
                  build,
                  [command, `/locks/q${waiters}`, '--target', target, ...flags],
                  command === 'ls' ? 2 : Math.min(waiters, 200),
                ),
              ),
          });
          rows.push(...(await compare('zk-queue', on(short), [on(long)], options)));
        }
        return rows;
      } finally {
        session.close();
      }
    }),
};

async function fillQueue(client: zooKeeper.Client, waiters: number): Promise<void> {
  const { EPHEMERAL_SEQUENTIAL, PERSISTENT } = zooKeeper.CreateMode;
  const parent = await create(client, `/locks/q${waiters}`, PERSISTENT);
  let created = 0;
  const write = async (): Promise<void> => {
    while (created++ <= waiters)
      await create(client, `${parent}/_c_${randomUUID()}-lock-`, EPHEMERAL_SEQUENTIAL);
  };
  await Promise.all(Array.from({ length: writers }, write));
}

/** Creates queues in the convention of Curator's mutex. */
async function fill(port: number, locks: number): Promise<zooKeeper.Client> {
  const client = zooKeeper.createClient(`127.0.0.1:${port}`, { sessionTimeout: 60_000 });
  client.connect();
  await once(client, 'connected');
  const { EPHEMERAL_SEQUENTIAL, PERSISTENT } = zooKeeper.CreateMode;
  await create(client, '/locks', PERSISTENT);
  let next = 0;
  const write = async (): Promise<void> => {
    for (let lock = next++; lock < locks; lock = next++) {
      await create(client, `/locks/job-${lock}`, PERSISTENT);
      for (let n = 0; n < contenders; n += 1) {
        const guid = `${String(lock).padStart(8, '0')}-0000-4000-8000-00000000000${n}`;
        await create(client, `/locks/job-${lock}/_c_${guid}-lock-`, EPHEMERAL_SEQUENTIAL);
      }
    }
  };
  await Promise.all(Array.from({ length: writers }, write));
  return client;
}

export function create(client: zooKeeper.Client, path: string, mode: number): Promise<string> {
  return new Promise((resolve, reject) => {
    client.create(path, Buffer.from('10.0.0.7'), mode, (error, made) => {
      if (error instanceof Error) reject(error);
      else resolve(made);
    });
  });
}
