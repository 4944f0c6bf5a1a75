/** Faults on live servers, which user commands stop and start. Every stop is undone. */
import { spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { liveDriver } from '../../../src/chaos/drivers/live.ts';
import type { LivePermissions } from '../../../src/chaos/drivers/live-permissions.ts';
import { healJournal } from '../../../src/chaos/heal.ts';
import { secretsFrom } from '../../../src/chaos/recovery/secrets.ts';
import { readJournal, UndoJournal, type Undo } from '../../../src/chaos/recovery/undo-journal.ts';
import { crashPrimary } from '../../../src/systems/redis/faults/crash-primary.ts';
import { pauseWrites } from '../../../src/systems/redis/faults/pause-writes.ts';
import { parseContexts } from '../../../src/cli/config/contexts-schema.ts';
import { redisFenced } from '../../../src/systems/redis/protocols/fenced.ts';
import {
  killing,
  ownMovingRedis,
  upOf,
  useOwnServers,
  writeContext,
} from '../../helpers/own-servers.ts';
import { until } from '../../helpers/until.ts';
import { openFaultStage, unproven } from '../../contract/scenario-run/faults/fault-stage.ts';
import { parseTarget } from '../../../src/systems/registry.ts';
import { queryRedis } from '../../../src/systems/redis/lab/query.ts';
import { catalog } from '../../helpers/chaos.ts';

const own = useOwnServers(ownMovingRedis);
const { signal } = new AbortController();

function permissionsOf(allowed: readonly string[]): LivePermissions {
  const file = writeContext(own(), 'chaos: allowed');
  const context = parseContexts(readFileSync(file, 'utf8'), file).byName.get('staging');
  return { allowed, context: 'staging', servers: context?.servers ?? [] };
}

/** Returns a fake journal that exposes its pending entries. */
function openJournal() {
  const pending = new Map<number, Undo>();
  let next = 0;
  return {
    pending,
    will(_: string, undo: Undo) {
      pending.set((next += 1), undo);
      return next;
    },
    flush: () => Promise.resolve(),
    done: (id: number) => void pending.delete(id),
  };
}

test('user commands kill a primary, move its address to another server and restart it', async () => {
  const target = parseTarget(own().target);
  const journal = openJournal();
  const driver = liveDriver(catalog, target, permissionsOf(['crash-primary']));
  // A replica shares its primary's replication history only after it has synced.
  const { servers } = await until('they are one service', () =>
    driver.open('redis', 1, signal, journal).catch(() => undefined),
  );
  expect(servers?.all.map(({ name }) => name)).toEqual(['redis-1', 'redis-2']);
  const stage = await openFaultStage(redisFenced, own().target, {}, servers);
  try {
    const sent = stage.actor.send('acquire', { action: 'acquire', waitMs: 0 }, undefined);
    expect(await sent.result).toMatchObject({ outcome: 'ok' });
    const { evidence } = await crashPrimary.begin(stage.context);
    expect(unproven(evidence)).toEqual([]);
    expect(evidence).toHaveLength(3);
    expect(journal.pending.size).toBe(0);
    expect(await upOf(own())).toEqual([true, true, true]);
  } finally {
    await stage.close();
  }
});

test('a killed server stays in the journal until it is restored', async () => {
  const journal = openJournal();
  const driver = liveDriver(catalog, parseTarget(own().target), permissionsOf(['crash-primary']));
  const { servers } = await driver.open('redis', 1, signal, journal);
  await servers?.kill('redis-1');
  await until('it is down', async () => !(await upOf(own()))[0]);
  expect([...journal.pending.values()]).toMatchObject([{ type: 'start-server', name: 'redis-1' }]);
  await servers?.restore?.();
  await servers?.restore?.();
  expect(journal.pending.size).toBe(0);
  expect((await upOf(own()))[0]).toBe(true);
  await expect(servers?.start('redis-1', { empty: true })).rejects.toThrow(
    'cannot be restarted without its data',
  );
});

test('waits for a server that exits after its kill command returns, even on Ctrl-C', async () => {
  const journal = openJournal();
  const permissions = permissionsOf(['crash-primary']);
  const late = permissions.servers.map((server) => {
    const kill = `(sleep 1; ${killing(own(), server.name)}) &`;
    return { ...server, hooks: { ...server.hooks, kill } };
  });
  const stop = new AbortController();
  const driver = liveDriver(catalog, parseTarget(own().target), { ...permissions, servers: late });
  const { servers } = await until('they are one service', () =>
    driver.open('redis', 1, stop.signal, journal).catch(() => undefined),
  );
  const killed = servers?.kill('redis-1');
  expect([...journal.pending.values()].map(({ type }) => type)).toEqual([
    'start-server',
    'await-command',
  ]);
  stop.abort();
  await killed;
  expect((await upOf(own()))[0]).toBe(false);
  await servers?.restore?.();
  expect((await upOf(own()))[0]).toBe(true);
  expect(journal.pending.size).toBe(0);
  await expect(servers?.kill('redis-1')).rejects.toThrow();
  await expect(servers?.promote?.('redis-1')).rejects.toThrow();
  expect(journal.pending.size).toBe(0);
});

test('heal waits for a kill command that outlived its run before starting the server', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'fencepost-heal-'));
  const [server] = permissionsOf([]).servers;
  if (server === undefined) throw new Error('there are two');
  const { name, endpoint, hooks } = server;
  const journal = await UndoJournal.open({ XDG_STATE_HOME: folder }, 'run', folder);
  const command = `[ "$PWD" = '${folder}' ] && ${hooks.start ?? ''}`;
  journal.will('ended', { type: 'start-server', name, command, folder, ...endpoint });
  const endsMs = Date.now() + 20_000;
  journal.will('its command', { type: 'await-command', endsMs, down: endpoint });
  spawn('sh', ['-c', `sleep 1; ${killing(own(), name)}`], { stdio: 'ignore' });
  const state = readJournal(journal.file);
  if (state === undefined) throw new Error('it was written');
  expect(await healJournal(catalog, state, secretsFrom({}))).toMatchObject({ left: [] });
  expect((await upOf(own()))[0]).toBe(true);
  expect(Date.now()).toBeLessThan(endsMs);
  rmSync(folder, { recursive: true });
});

test('refuses to crash a primary that would lose data, or to disrupt one that Sentinel monitors', async () => {
  const data = own().servers.filter(({ commanded }) => commanded);
  const onDisk = async (yes: 'yes' | 'no'): Promise<void> => {
    for (const { port } of data) await queryRedis(port, [['CONFIG', 'SET', 'appendonly', yes]]);
  };
  const journal = openJournal();
  const driver = liveDriver(catalog, parseTarget(own().target), permissionsOf(['crash-primary']));
  const { servers } = await until('they are one service', () =>
    driver.open('redis', 1, signal, journal).catch(() => undefined),
  );
  const stage = await openFaultStage(redisFenced, own().target, { for: '1500ms' }, servers);
  const target = parseTarget(own().target);
  const clientName = 'sentinel-1234abcd-cmd';
  const sentinel = await redisFenced.observe({ target, requestTimeoutMs: 2000, clientName });
  try {
    await onDisk('no');
    await expect(crashPrimary.begin(stage.context)).rejects.toThrow('no complete append-only file');
    await onDisk('yes');
    await sentinel.state('any');
    await expect(crashPrimary.begin(stage.context)).rejects.toThrow(
      /a Sentinel may be monitoring .+: use a redis\+sentinel:\/\/ target/,
    );
    await expect(pauseWrites.begin(stage.context)).rejects.toThrow(
      "Sentinel would start a failover, and other clients' writes would be lost",
    );
    expect(journal.pending.size).toBe(0);
    expect(await upOf(own())).toEqual([true, true, true]);
  } finally {
    await sentinel.close();
    await stage.close();
  }
});

test('rejects a command for a server outside the target before acting', async () => {
  const permissions = permissionsOf(['crash-primary']);
  const [first] = permissions.servers;
  if (first === undefined) throw new Error('there are two');
  const stranger = { ...first, endpoint: { host: '127.0.0.1', port: 1 } };
  const driver = liveDriver(catalog, parseTarget(own().target), {
    ...permissions,
    servers: [stranger],
  });
  const opened = driver.open('redis', 1, signal, openJournal());
  await expect(opened).rejects.toMatchObject({ code: 'unknown-server' });
});

test('pauses writes on a standalone Redis without user commands', async () => {
  const driver = liveDriver(catalog, parseTarget(own().target), {
    ...permissionsOf(['pause-writes']),
    servers: [],
  });
  const { servers } = await driver.open('redis', 1, signal, openJournal());
  const stage = await openFaultStage(redisFenced, own().target, { for: '1500ms' }, servers);
  try {
    const { evidence } = await pauseWrites.begin(stage.context);
    expect(unproven(evidence)).toEqual([]);
  } finally {
    await stage.close();
  }
});
