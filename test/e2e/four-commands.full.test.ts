/**
 * The on-call workflow: follows the suggested commands from a stuck lock's name to a verified
 * release.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { hex, rawEtcd } from '../contract/systems/etcd/etcd-seeder.ts';
import { rawRedis } from '../contract/systems/redis/redis-seeder.ts';
import { RawZooKeeper } from '../contract/systems/zookeeper/zookeeper-seeder.ts';
import { useLab } from '../helpers/servers.ts';
import { onShell, prompt, type TerminalSession } from '../helpers/terminal.ts';
import { until } from '../helpers/until.ts';

const redis = useLab({ system: 'redis' });
const etcd = useLab({ system: 'etcd' });
const zookeeper = useLab({ system: 'zookeeper' });

let folder = '';
const afterwards: (() => unknown)[] = [];
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'fencepost-four-'));
});
afterEach(async () => {
  for (const undo of afterwards.splice(0)) await undo();
  await rm(folder, { recursive: true, force: true });
});

/** Simulates a hung job that keeps its lock. Each function returns the lock name. */
const hangs = {
  async redis() {
    const raw = rawRedis(redis.target);
    afterwards.push(() => raw.quit());
    await raw.set('lock:nightly', '9f31c0aa55e2417d8b3c7e10d2f4a6b8');
    return 'lock:nightly';
  },
  async etcd() {
    const raw = rawEtcd(etcd.target);
    // The job's keep-alive thread continues to run.
    const lease = raw.lease(5);
    afterwards.push(
      () => lease.revoke().catch(() => undefined),
      () => {
        raw.close();
      },
    );
    const key = `nightly/${hex(await lease.grant())}`;
    await lease.put(key).value('');
    return 'nightly';
  },
  async zookeeper() {
    const raw = await RawZooKeeper.open(zookeeper.target);
    afterwards.push(() => {
      raw.client.close();
    });
    await raw.create('/locks', '');
    await raw.create('/locks/nightly', '');
    const guid = '9f31c0aa-55e2-417d-8b3c-7e10d2f4a6b8';
    const contender = `/locks/nightly/_c_${guid}-lock-`;
    await raw.create(contender, 'host-1/4242', 'ephemeral-sequential');
    return '/locks/nightly';
  },
} as const;
const targets = { redis, etcd, zookeeper };
const systems = ['redis', 'etcd', 'zookeeper'] as const;

/** Types a command, waits for the prompt and returns the output. */
async function command(shell: TerminalSession, line: string, answer?: string): Promise<string> {
  const before = shell.shown().length;
  const since = (): string => shell.shown().slice(before);
  shell.type(`${line}\r`);
  if (answer !== undefined) {
    await shell.shows("Type the lock's name");
    shell.type(`${answer}\r`);
  }
  await until('the shell waits again', () => /\[\d+\]> $/.test(since()), 60_000);
  return since();
}

test.each(systems)(
  'on %s, four commands lead from the lock name to a verified, logged release',
  async (system) => {
    const lock = await hangs[system]();
    const { target } = targets[system];
    const shell = onShell(
      { FENCEPOST_TARGET: target, XDG_STATE_HOME: folder, XDG_CONFIG_HOME: folder },
      { columns: 80, rows: 24 },
    );
    afterwards.push(() => {
      shell.type('\u0003\rexit\r');
      return shell.ended();
    });
    await shell.shows(prompt(0));

    const shown = await command(shell, `fencepost show ${lock} --sample off`);
    const [, next = ''] = /Next: [^]*?\n +(fencepost release .*?)\r?\n/.exec(shown) ?? [];
    expect(shown).toContain('expect');
    expect(next).toContain('--expect');

    const planned = await command(shell, next.replace('"…"', '"the job hangs"'));
    const [, act = ''] =
      /(?:To proceed anyway|Ready to execute).*\r?\n +(fencepost release .*?)\r?\n/.exec(planned) ??
      [];
    expect(act).toContain('--execute');
    const released = await command(
      shell,
      `${act.replaceAll('"…"', '"its host is off"')} --verify 1s`,
      lock,
    );
    expect(released).toContain(`released   ${lock}`);
    expect(released).toContain(prompt(0));
    expect(released).toMatch(/\nverified {3}1s: free; the old owner did not come back/);
    // A follow-up suggestion would require a fifth command.
    expect(released).not.toContain('Next:');

    const log = await command(shell, 'fencepost log -o jsonl');
    expect(log).toContain('"outcome":"released"');
    const [, place = 'none'] = / log (\S+#\d+)/.exec(released) ?? [];
    expect(log).toContain(`"place":"${place}"`);
    expect(log).toContain('"reason":"the job hangs"');
  },
);
