/**
 * Runs the live screen on 500 locks with 100 handovers per second. Memory must not grow. CPU use
 * depends on the machine, so it is only printed. FENCEPOST_WATCH_MINUTES sets the duration for each
 * system; the default finds only a fast leak.
 */
import { readFile } from 'node:fs/promises';
import { spawnSync } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, test } from 'vitest';
import { parseText } from '../../../src/base/domain/text.ts';
import { enter, rawEtcd } from '../../contract/systems/etcd/etcd-seeder.ts';
import { rawRedis } from '../../contract/systems/redis/redis-seeder.ts';
import { RawZooKeeper } from '../../contract/systems/zookeeper/zookeeper-seeder.ts';
import { useLab } from '../../helpers/servers.ts';
import { onTerminal } from '../../helpers/terminal.ts';

const minutes = Number(process.env.FENCEPOST_WATCH_MINUTES ?? '0.5');
/** The heap reaches its working size in this time. */
const warmUpMs = 30_000;
const lockCount = 500;
const changesPerSecond = 100;

/** Gives lock `at` to a new owner, regardless of its current holder. */
type HandOver = (at: number, owner: string) => Promise<unknown>;

interface Load {
  readonly handOver: HandOver;
  readonly close: () => unknown;
}

const systems: Readonly<Record<string, (target: string) => Promise<Load>>> = {
  redis(target) {
    const raw = rawRedis(target);
    const handOver: HandOver = (at, owner) => raw.set(`soak:lock:${at}`, owner, 'PX', 30_000);
    return Promise.resolve({ handOver, close: () => raw.quit() });
  },
  etcd(target) {
    const raw = rawEtcd(target);
    const leases = new Map<number, string>();
    const handOver: HandOver = async (at, owner) => {
      const before = leases.get(at);
      leases.set(at, (await enter(raw, parseText(`soak/lock/${at}`), owner, 30)).lease);
      if (before !== undefined) {
        // The lease may already have expired.
        await raw.leaseClient.leaseRevoke({ ID: before }).catch(() => undefined);
      }
    };
    const close = (): void => {
      raw.close();
    };
    return Promise.resolve({ handOver, close });
  },
  async zookeeper(target) {
    const raw = await RawZooKeeper.open(target);
    const nodes = new Map<number, string>();
    await raw.makePath('/soak');
    const handOver: HandOver = async (at, owner) => {
      const parent = `/soak/lock-${at}`;
      const before = nodes.get(at);
      if (before === undefined) await raw.makePath(parent);
      nodes.set(at, await raw.create(`${parent}/lock-`, owner, 'ephemeral-sequential'));
      if (before !== undefined) await raw.remove(before);
    };
    return { handOver, close: () => raw.close() };
  },
};

describe.each(Object.keys(systems))('500 changing locks on %s', (system) => {
  const lab = useLab({ system });

  test('the memory of watch stays stable', async () => {
    const load = await systems[system]?.(lab.target);
    if (load === undefined) throw new Error(`no locks for ${system}`);
    const { handOver } = load;
    for (let at = 0; at < lockCount; at += 1) await handOver(at, `pod-${at}`);
    let busy = true;
    const changing = keepChanging(handOver, () => busy);
    const args = ['watch', '*soak*', '--target', lab.target];
    // Node 24 enlarges its young generation for minutes, which would look like a leak.
    const env = { TERM: 'xterm', NODE_OPTIONS: '--max-semi-space-size=16' };
    const session = onTerminal(args, env, { columns: 160, rows: 50 });
    await session.shows('500 locks');
    await sleep(warmUpMs);
    const pid = nodeOf(lab.target);
    const [cpuBefore, startedMs] = [await cpuMs(pid), performance.now()];
    const rssMiB: number[] = [];
    while (performance.now() - startedMs < minutes * 60_000) {
      await sleep(1000);
      rssMiB.push(await residentMiB(pid));
    }
    const elapsedMs = performance.now() - startedMs;
    const share = ((await cpuMs(pid)) - cpuBefore) / elapsedMs;
    busy = false;
    const changed = await changing;
    await load.close();
    session.type('q');
    expect(await session.ended()).toBe(0);
    const tenth = Math.ceil(rssMiB.length / 10);
    const [early, late] = [
      median(rssMiB.slice(tenth, 3 * tenth)),
      median(rssMiB.slice(-2 * tenth)),
    ];
    process.stderr.write(
      `${system}: ${(share * 100).toFixed(1)} % of one core, ${early.toFixed(0)} MiB, then ${late.toFixed(0)} MiB, ` +
        `most ${Math.max(...rssMiB).toFixed(0)} MiB; ${(changed / ((warmUpMs + elapsedMs) / 1000)).toFixed(0)} hand-overs a second, ` +
        `${Math.round(elapsedMs / 1000)} s\n`,
    );
    expect(late).toBeLessThan(early * 1.25);
  });
});

async function keepChanging(handOver: HandOver, busy: () => boolean): Promise<number> {
  const started = performance.now();
  let changed = 0;
  while (busy()) {
    const due = Math.floor(((performance.now() - started) / 1000) * changesPerSecond);
    if (changed >= due) await sleep(10);
    // Limit the burst size when catching up.
    for (let n = Math.min(due - changed, 20); n > 0; n -= 1) {
      await handOver((changed * 7) % lockCount, `pod-${changed}`);
      changed += 1;
    }
  }
  return changed;
}

/** Returns the PID of the Node process. `script` and the shell match the same pattern. */
function nodeOf(target: string): number {
  // Drop the query string: the program hides it because it could contain a password.
  const [place = target] = target.split('?');
  const found = spawnSync('pgrep', ['-f', `watch .*soak.*${place}`], { encoding: 'utf8' });
  const pid = found.stdout
    .trim()
    .split('\n')
    .map(Number)
    .find((one) => spawnSync('readlink', [`/proc/${one}/exe`]).stdout.includes('node'));
  if (pid === undefined) throw new Error('the watch does not run');
  return pid;
}

/** Returns the CPU time used so far. One kernel tick is 10 ms. */
async function cpuMs(pid: number): Promise<number> {
  const fields = (await readFile(`/proc/${pid}/stat`, 'utf8')).replace(/^.*\) /s, '').split(' ');
  return (Number(fields[11]) + Number(fields[12])) * 10;
}

async function residentMiB(pid: number): Promise<number> {
  const status = await readFile(`/proc/${pid}/status`, 'utf8');
  return Number(/^VmRSS:\s+(\d+)/m.exec(status)?.[1]) / 1024;
}

function median(values: readonly number[]): number {
  return [...values].sort((a, b) => a - b)[Math.floor(values.length / 2)] ?? 0;
}
