import type { ChildProcess } from 'node:child_process';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import ZooKeeper from 'node-zookeeper-client';
import { describe, expect, onTestFinished, test } from 'vitest';
import { isRunning } from '../../../src/chaos/lab/kill.ts';
import { listRecords } from '../../../src/chaos/lab/records.ts';
import { querySocket } from '../../../src/chaos/lab/wire.ts';
import {
  openProcessReader,
  type ProcessIdentity,
} from '../../../src/base/platform/processes/process-evidence.ts';
import { labSpec, useLab } from '../../helpers/servers.ts';
import { until } from '../../helpers/until.ts';
import { queryRedis } from '../../../src/systems/redis/lab/query.ts';
import { queryZooKeeper } from '../../../src/systems/zookeeper/lab/plan.ts';
import { postJson } from '../../../src/systems/etcd/lab/query.ts';
import { startTestLab } from '../../helpers/lab.ts';

/** Writes and reads one value on a server, so that tests see whether data survived. */
interface Store {
  write(port: number): Promise<void>;
  /** Reports whether the value exists. */
  holds(port: number): Promise<boolean>;
}

const base64 = (text: string): string => Buffer.from(text).toString('base64');

const stores: Readonly<Record<'redis' | 'etcd' | 'zookeeper', Store>> = {
  redis: {
    write: async (port) => {
      expect(await queryRedis(port, [['SET', 'kept', '1']])).toContain('+OK');
    },
    holds: async (port) => (await queryRedis(port, [['EXISTS', 'kept']])).includes(':1'),
  },
  etcd: {
    write: async (port) => {
      const body = { key: base64('kept'), value: base64('1') };
      expect((await postJson(port, '/v3/kv/put', body, undefined)).status).toBe(200);
    },
    holds: async (port) => {
      const { body } = await postJson(port, '/v3/kv/range', { key: base64('kept') }, undefined);
      return body.includes('"count":"1"');
    },
  },
  zookeeper: {
    write: (port) =>
      withZooKeeper(port, (client, done) => {
        client.create('/kept', (error) => {
          // An earlier test may have created the node.
          const isThere = error instanceof ZooKeeper.Exception && error.getName() === 'NODE_EXISTS';
          done(isThere ? undefined : error, undefined);
        });
      }),
    holds: (port) =>
      withZooKeeper<boolean>(port, (client, done) => {
        client.exists('/kept', (error, stat) => {
          done(error, Boolean(stat));
        });
      }),
  },
};

/** Runs one call in a new session. Probes first, because the client hangs on a dead server. */
async function withZooKeeper<T>(
  port: number,
  call: (client: ZooKeeper.Client, done: (error: unknown, value: T) => void) => void,
): Promise<T> {
  await queryZooKeeper(port, 'srvr');
  const client = ZooKeeper.createClient(`127.0.0.1:${port}`);
  try {
    return await new Promise<T>((resolve, reject) => {
      client.once('connected', () => {
        call(client, (error, value) => {
          if (error instanceof Error) reject(error);
          else resolve(value);
        });
      });
      client.connect();
    });
  } finally {
    client.close();
  }
}

async function identities(pids: readonly number[]): Promise<readonly ProcessIdentity[]> {
  const reader = openProcessReader();
  const facts = await Promise.all(pids.map((pid) => reader.read(pid)));
  return facts.filter((fact) => fact !== undefined);
}

describe.each([
  { system: 'redis', members: 1 },
  { system: 'etcd', members: 1 },
  { system: 'etcd', members: 3 },
  { system: 'zookeeper', members: 1 },
  { system: 'zookeeper', members: 3 },
] as const)('a lab of $system ×$members', ({ system, members }) => {
  const handle = useLab({ system, members });
  const store = stores[system];
  const last = () => {
    const server = handle.lab.servers.at(-1);
    if (server === undefined) throw new Error('a lab has servers');
    return server;
  };

  test('lists every member in its target URL', () => {
    const { target, servers } = handle.lab;
    expect(servers).toHaveLength(members);
    expect(target).toMatch(/^(redis|etcd|zk):\/\//);
    expect(
      target
        .replace(/^.*:\/\//, '')
        .replace(/\?.*$/, '')
        .split(','),
    ).toEqual(servers.map(({ port }) => `127.0.0.1:${port}`));
  });

  test('a killed server refuses connections, then restarts with the same port and data', async () => {
    const before = last();
    await store.write(before.port);
    await handle.lab.kill(before.name);
    await expect(store.holds(before.port)).rejects.toThrow(/ECONNREFUSED/);
    await handle.lab.start(before.name);
    expect(last().pid).not.toBe(before.pid);
    expect(await store.holds(before.port)).toBe(true);
  });

  test('an externally killed server can be restarted', async () => {
    await store.write(last().port);
    process.kill(last().pid, 'SIGKILL');
    await until('the kill is noticed', () =>
      handle.lab.start(last().name).then(
        () => true,
        (error: unknown) =>
          !String(error).includes('is already running') && Promise.reject(error as Error),
      ),
    );
    expect(await store.holds(last().port)).toBe(true);
  });

  test('a server restarted empty recovers its data only in a cluster', async () => {
    await store.write(last().port);
    await handle.lab.kill(last().name);
    await handle.lab.start(last().name, { empty: true });
    expect(await store.holds(last().port)).toBe(members > 1);
  });

  test('rejects starting a running server or killing an unknown one', async () => {
    await expect(handle.lab.start(last().name)).rejects.toThrow(/is already running/);
    await expect(handle.lab.kill('nobody')).rejects.toThrow('this lab has no server "nobody"');
  });

  test('stop leaves no process, no folder and no record, and may be called twice', async () => {
    const lab = await startTestLab(labSpec({ system, members }));
    const running = await identities(lab.servers.map(({ pid }) => pid));
    expect(running).toHaveLength(members);
    await lab.stop();
    await lab.stop();
    for (const server of running) expect(await isRunning(server)).toBe(false);
    expect(existsSync(lab.folder)).toBe(false);
    expect(listRecords(process.env).map(({ id }) => id)).not.toContain(lab.id);
  });
});

describe('lab options', () => {
  test('are passed to the server', async () => {
    const lab = await startTestLab(
      labSpec({ system: 'redis', options: { 'maxmemory-policy': 'allkeys-lru' } }),
    );
    try {
      const port = lab.servers[0]?.port ?? 0;
      const answer = await querySocket(port, 'CONFIG GET maxmemory-policy\r\n', (text) =>
        text.includes('allkeys-lru'),
      );
      expect(answer).toContain('allkeys-lru');
    } finally {
      await lab.stop();
    }
  });

  test("4lw=off keeps ZooKeeper's default four-letter-word allowlist", async () => {
    const lab = await startTestLab(labSpec({ system: 'zookeeper', options: { '4lw': 'off' } }));
    try {
      const port = lab.servers[0]?.port ?? 0;
      expect(await queryZooKeeper(port, 'cons')).toContain('not in the whitelist');
    } finally {
      await lab.stop();
    }
  });

  test('an unknown option is reported with the server log and leaves no lab record', async () => {
    const before = listRecords(process.env).length;
    const start = startTestLab(labSpec({ system: 'redis', options: { 'no-such-option': '1' } }));
    await expect(start).rejects.toThrow(
      expect.objectContaining({
        code: 'lab-not-ready',
        hint: expect.stringContaining('Bad directive') as string,
      }),
    );
    const left = listRecords(process.env).filter(({ spec }) => 'no-such-option' in spec.options);
    expect(left, `${before} records before`).toEqual([]);
  });

  test('a failed start leaves no reaper', async () => {
    const children: ChildProcess[] = [];
    const collect = (event: unknown) => children.push((event as { process: ChildProcess }).process);
    subscribe('child_process', collect);
    onTestFinished(() => void unsubscribe('child_process', collect));
    const start = startTestLab(labSpec({ system: 'redis', options: { 'no-such-option': '1' } }));
    await expect(start).rejects.toMatchObject({ code: 'lab-not-ready' });
    const reapers = children.filter(({ spawnargs }) => spawnargs[1]?.endsWith('reaper-main.js'));
    expect(reapers).toHaveLength(1);
    await until(
      'the reaper exits',
      () => (reapers[0]?.exitCode ?? reapers[0]?.signalCode) !== null,
    );
  });

  test('an abort during startup leaves no lab record', async () => {
    const options = { 'maxmemory-samples': '7' };
    const start = startTestLab(labSpec({ system: 'redis', options }), {
      signal: AbortSignal.abort(),
    });
    await expect(start).rejects.toThrow();
    expect(listRecords(process.env).filter((r) => 'maxmemory-samples' in r.spec.options)).toEqual(
      [],
    );
  });
});

test('a server logs to its own file', async () => {
  const lab = await startTestLab(labSpec({ system: 'redis' }));
  try {
    const log = await readFile(lab.servers[0]?.logFile ?? '', 'utf8');
    expect(log).toContain('Ready to accept connections');
  } finally {
    await lab.stop();
  }
});
