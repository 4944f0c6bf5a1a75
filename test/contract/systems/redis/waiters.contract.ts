/** Waiters that poll, block or subscribe, of libraries that store no queue. */
import { randomBytes, randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { Cluster, Redis } from 'ioredis';
import { beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest';
import { queryRedis } from '../../../../src/systems/redis/lab/query.ts';
import { accounts, onCluster } from '../../../helpers/documented-accounts.ts';
import { startFencepost } from '../../../helpers/fencepost.ts';
import type { LabHandle } from '../../../helpers/servers.ts';
import { onTerminal } from '../../../helpers/terminal.ts';
import { until } from '../../../helpers/until.ts';
import { operatorOf } from '../sql/command-line.ts';

const token = () => randomBytes(16).toString('hex');
const pythonToken = () => randomBytes(18).toString('base64');

/** Every command uses an account from the manual. */
export function testWaiters(lab: LabHandle): void {
  const as = (account: string) => lab.target.replace('//', `//${account}:secret@`);
  const ports = () => lab.lab.servers.map(({ port }) => port);
  const onEveryServer = (commands: readonly (readonly string[])[]) =>
    Promise.all(ports().map((port) => queryRedis(port, commands)));

  beforeAll(() => onEveryServer(accounts.map((account) => [...account, ...onCluster])));
  beforeEach(async () => {
    await onEveryServer([['FLUSHALL']]);
  });

  function client(): Redis | Cluster {
    const [port = 0] = ports();
    const opened = lab.system === 'redis-cluster' ? new Cluster([port]) : new Redis(port);
    onTestFinished(() => {
      opened.disconnect();
    });
    return opened;
  }

  /** Resolves after the first call. */
  async function repeat(call: (own: Redis | Cluster) => Promise<unknown>): Promise<void> {
    const own = client();
    await call(own);
    const timer = setInterval(() => void call(own).catch(() => undefined), 150);
    onTestFinished(() => {
      clearInterval(timer);
    });
  }

  const poll = (name: string) => repeat((own) => own.set(name, token(), 'EX', 3600, 'NX'));

  async function block(list: string, timeoutS: number): Promise<void> {
    const count = async () =>
      (await onEveryServer([['CLIENT', 'LIST']])).join().split(' flags=b ').length;
    const before = await count();
    client()
      .blpop(list, timeoutS)
      .catch(() => undefined);
    await until('the client is blocked', async () => (await count()) > before);
  }

  async function ranking(...args: string[]) {
    const { summary } = await operatorOf(as('inspector')).ls('--stuck', '--limit=200', ...args);
    const rows = summary.stuck?.ranking ?? [];
    return {
      names: rows.map(({ name }) => name),
      waiters: Object.fromEntries(rows.map(({ name, waiters }) => [name, waiters])),
    };
  }

  test('wanted locks rank above a crowd of others, and each kind of waiter is found', async () => {
    const own = client();
    for (let at = 0; at < 250; at += 1) await own.set(`lock:crowd:${at}`, token(), 'EX', 7200);
    for (const name of ['polled', 'heard', 'renewed'])
      await own.set(`lock:${name}`, token(), 'EX', 3600);
    await own.set('lock:blocked', pythonToken());
    await own.set('lock:nobody-is-blocked', pythonToken(), 'EX', 7300);
    await poll('lock:polled');
    await repeat((holder) => holder.expire('lock:renewed', 3600));
    await block('lock-signal:blocked', 0);
    await block('queue:default', 0);
    await client().subscribe('app:lock-released:heard', 'chat:polled');
    await client().subscribe('app:lock-released:heard');
    const { names, waiters } = await ranking();
    expect(names.slice(0, 3).toSorted()).toEqual(['lock:blocked', 'lock:heard', 'lock:polled']);
    expect(waiters).toMatchObject({
      'lock:polled': { kind: 'unknown', demand: { seen: 'requests' } },
      'lock:heard': { kind: 'count', count: 2 },
      'lock:blocked': { demand: { seen: 'blocked-clients', count: 1, isAmbiguous: false } },
      'lock:nobody-is-blocked': { demand: { seen: 'nothing' } },
    });
    const others = names.slice(3).map((name) => JSON.stringify(waiters[name]));
    expect(others.filter((one) => /requests|blocked-clients|"count":[1-9]/.test(one))).toEqual([]);
  });

  test('neither our own reads nor those of a recorder count as a waiter', async () => {
    const own = client();
    await own.set('lock:short', token(), 'EX', 50);
    await own.set('lock:endless', token());
    const nothing = { demand: { seen: 'nothing' } };
    expect((await ranking()).waiters).toMatchObject({
      'lock:short': nothing,
      'lock:endless': nothing,
    });
    const watch = startFencepost(['watch', '--every=200ms', '--target', as('inspector')]);
    onTestFinished(() => void watch.child.kill());
    await until('the watch has begun', async () =>
      (await onEveryServer([['CLIENT', 'LIST']])).join().includes(`-${watch.child.pid} `),
    );
    expect(JSON.stringify((await ranking()).waiters)).not.toContain('requests');
  });

  test('a waiter that sends SETNX and EXPIRE does not make the holder alive', async () => {
    await client().set('lock:dead', token(), 'EX', 14);
    await repeat(async (own) => {
      await own.setnx('lock:dead', token());
      await own.expire('lock:dead', 14);
    });
    const { run } = operatorOf(as('releaser'));
    expect(JSON.parse((await run('show', 'lock:dead', '-o', 'json')).stdout)).toMatchObject({
      waiters: { demand: { seen: 'extensions' } },
      liveness: { verdict: 'undecided' },
    });
    expect(JSON.parse((await run('release', 'lock:dead', '-o', 'json')).stdout)).toMatchObject({
      refusedBy: expect.arrayContaining(['no-renewal']) as unknown,
      guards: expect.not.arrayContaining([
        expect.objectContaining({ text: expect.stringContaining('holder is alive') as unknown }),
      ]) as unknown,
    });
  });

  test('a blocked client is no waiter of a lock whose library is unknown', async () => {
    await client().set('lock:import', randomUUID());
    await client().set('lock:export', pythonToken());
    await block('queue:sync-orders0', 0);
    const { waiters } = await ranking('--observe=1ms');
    expect(waiters['lock:export']).toHaveProperty('demand.seen', 'blocked-clients');
    await client().del('lock:export');
    expect((await ranking('--observe=1ms')).waiters['lock:import']).not.toHaveProperty('demand');
  });

  test('a release names the channel on which a waiter still sleeps', async () => {
    await client().set('lock:import', randomUUID());
    await client().subscribe('import.unlocked');
    const operator = operatorOf(as('releaser'));
    const [lock] = (await operator.ls()).locks;
    const output = await operator.release(
      lock,
      ['owner-connection'],
      '--observe=1ms',
      '-o',
      'json',
    );
    expect(JSON.parse(output)).toMatchObject({
      verification: {
        outcome: 'free',
        stillBlocked: expect.stringContaining('import.unlocked') as unknown,
      },
    });
  });

  test('a release says so if its account cannot look for subscribers', async () => {
    const [, , , ...grants] = accounts.find((one) => one[2] === 'releaser') ?? [];
    await onEveryServer([['ACL', 'SETUSER', 'blind', ...grants, ...onCluster, '-pubsub|channels']]);
    await client().set('lock:import', randomUUID());
    await client().subscribe('import.unlocked');
    const operator = operatorOf(as('blind'));
    const [lock] = (await operator.ls()).locks;
    const output = await operator.release(lock, ['owner-connection'], '--observe=1ms');
    expect(output).toMatch(/could\s+not\s+be\s+checked/);
  });

  test('subscribers that the account may not count are not given a number', async () => {
    const [, , , ...grants] = accounts.find((one) => one[2] === 'inspector') ?? [];
    await onEveryServer([['ACL', 'SETUSER', 'vague', ...grants, ...onCluster, '-pubsub|numsub']]);
    await client().set('lock:import', randomUUID());
    await Promise.all([client(), client()].map((own) => own.subscribe('import.unlocked')));
    const { summary } = await operatorOf(as('vague')).ls('--stuck', '--observe=1ms');
    expect(summary.stuck?.ranking).toMatchObject([
      { waiters: { kind: 'unknown', demand: { seen: 'subscribers' } } },
    ]);
  });

  async function callsOf(command: string): Promise<number> {
    const lines = (await onEveryServer([['INFO', 'commandstats']])).join('\n').split('\n');
    return lines
      .filter((line) => line.startsWith(`cmdstat_${command}:`))
      .reduce((sum, line) => sum + Number(/calls=(\d+)/.exec(line)?.[1]), 0);
  }

  test('a search for waiters lists the clients once', async () => {
    await client().set('lock:import', randomUUID());
    const listings = async (observe: string) => {
      const before = await callsOf('client|list');
      await ranking('--observe', observe);
      return (await callsOf('client|list')) - before;
    };
    // Without an observation, only the search for sleepers needs the list.
    expect(await listings('auto')).toBe(await listings('off'));
  });

  test('a bulk release looks for sleeping waiters once, and reports them', async () => {
    await client().set('lock:import', randomUUID());
    await client().subscribe('import.unlocked');
    const { run, folder } = operatorOf(as('releaser'));
    const capture = join(folder, 'locks.jsonl');
    await run('ls', 'lock:*', '--save', capture);
    const before = await callsOf('pubsub|channels');
    const consent = ['--execute', '--confirm=1', '--holder-stopped=checked', '--reason=a test'];
    const times = ['--observe=1ms', '--verify=1ms'];
    const { stdout } = await run(
      'release',
      '--from',
      capture,
      '--override=format-recognised=a lock',
      ...consent,
      ...times,
      '-o',
      'json',
    );
    expect(stdout).toMatch(/"stillBlocked".*import\.unlocked/);
    // One check looks twice, because a woken waiter needs a moment. Only one node has the channel.
    expect((await callsOf('pubsub|channels')) - before).toBe(2);
  });

  test('clients that only fit the length of a notified list do not block a release', async () => {
    await client().set('lock:{import}', pythonToken());
    await block('lock-signal:{export}', 0);
    const operator = operatorOf(as('releaser'));
    const [lock] = (await operator.ls()).locks;
    const output = await operator.release(lock, ['owner-connection'], '-o', 'json');
    expect(JSON.parse(output)).not.toHaveProperty('verification.stillBlocked');
  });

  test('the listing fits 80 by 24, with the owner and the waiters', async () => {
    const own = client();
    for (let at = 0; at < 30; at += 1)
      await own.set(`lock:a-name-that-is-far-too-long-for-one-screen:${at}`, token(), 'EX', 900);
    await own.set('lock:ledger', token());
    await poll('lock:ledger');
    const env = { FENCEPOST_TARGET: as('inspector'), XDG_STATE_HOME: operatorOf('').folder };
    const terminal = onTerminal(['ls', '--stuck', '--sample=off'], env, { columns: 80, rows: 24 });
    expect(await terminal.ended()).toBe(0);
    const shown = terminal.shown();
    const lines = shown.slice(shown.indexOf('NAME')).trimEnd().split('\r\n');
    expect(lines[0]?.split(/ +/)).toEqual('NAME OWNER WAITERS HELD EXPIRES EVIDENCE'.split(' '));
    expect(lines[1]).toMatch(/^lock:ledger .* polling .* never /);
    expect(lines.slice(16)).toEqual([
      expect.any(String),
      expect.stringContaining('fencepost show lock:ledger'),
      expect.any(String),
    ]);
    expect(lines.slice(0, 16).filter((line) => line.length > 80)).toEqual([]);
  });
}
