/**
 * Compares what fencepost says about running, paused and killed holders with what they did. Each
 * holder has two locks, of which a recorder watches one.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { TimeBounds } from '../../../src/locks/model/lock.ts';
import type { JavaThread } from '../../contract/locks/real-clients/jvm.ts';
import { fencepost, startFencepost } from '../../helpers/fencepost.ts';
import { useLab } from '../../helpers/servers.ts';
import { until } from '../../helpers/until.ts';
import { libraries, startClient, type Library, type LoggedClient } from './libraries.ts';

const leasesMs = { short: 90_000, long: 3_600_000 };
/** Covers etcd's whole seconds, a poll of the recorder, and the delay between a holder's two locks. */
const toleranceMs = 3000;
const labs = {
  redis: useLab({ system: 'redis' }),
  etcd: useLab({ system: 'etcd' }),
  zookeeper: useLab({ system: 'zookeeper', options: { maxSessionTimeout: String(leasesMs.long) } }),
};
const folder = mkdtempSync(join(tmpdir(), 'fencepost-holders-'));
const config = { XDG_CONFIG_HOME: folder };
/** Sixty clients share the machine. */
const timeouts = ['--connect-timeout', '20s', '--timeout', '20s'];
const cleanups: (() => unknown)[] = [];
const modes = ['plain', 'recorded'] as const;
const cases = libraries.flatMap((library) =>
  (['short', 'long'] as const).flatMap((lease) =>
    (['running', 'paused', 'killed'] as const).map((state) => ({
      id: `${library.id}-${state}-${lease}`,
      library,
      state,
      leaseMs: leasesMs[lease],
    })),
  ),
);
type Case = (typeof cases)[number];
type Mode = (typeof modes)[number];

/** Something happened at some time in this interval. */
interface Period {
  readonly fromMs: number;
  readonly toMs: number;
}

interface HeldLock {
  readonly mode: Mode;
  readonly name: string;
  readonly thread: JavaThread;
  readonly acquired: Period;
  readonly queued: Period | undefined;
}

interface Scene {
  readonly holder: LoggedClient;
  readonly locks: readonly HeldLock[];
  readonly renewer: NodeJS.Timeout;
}

interface LockJson {
  readonly expectGrant: string;
  readonly times: Readonly<Record<'held' | 'sinceRenewal' | 'longestWait', TimeBounds | null>>;
  readonly heldForMs: { readonly kind: string };
  readonly liveness?: { readonly verdict: string };
}

const scenes = new Map<string, Scene>();
const unknownCells: Record<Mode, Record<string, number>> = { plain: {}, recorded: {} };
const nameOn = (system: string, word: string): string =>
  system === 'zookeeper' ? `/locks/${word}` : word;

async function startRecorder(system: string, target: string): Promise<void> {
  await fencepost(['context', 'add', `${system}-plain`, target], config);
  const context = `${system}-recorded`;
  await fencepost(
    ['context', 'add', context, target, '--recording', join(folder, 'locks.jsonl')],
    config,
  );
  const { child, ended } = startFencepost(
    ['watch', nameOn(system, 'lock-recorded-*'), '--context', context, '--record', ...timeouts],
    config,
  );
  cleanups.push(() => child.kill() && ended);
  await until(
    `${system} is recorded`,
    async () => {
      if (child.exitCode !== null) throw new Error((await ended).stderr);
      const { stderr } = await fencepost(['ls', '--context', context, ...timeouts], config);
      return !stderr.includes('the recording');
    },
    60_000,
  );
}

async function start(library: Library, leaseMs: number): Promise<LoggedClient> {
  const client = await startClient(library, labs[library.system].lab, leaseMs);
  cleanups.push(() => client.kill());
  return client;
}

/** Another client holds each lock first, and then waits for it. */
async function setScene(
  { id, library, leaseMs }: Case,
  holder: LoggedClient,
  other: LoggedClient,
): Promise<void> {
  const { kind, driver, system, hasQueue, isRenewedByCaller } = library;
  const wordOf = (mode: Mode): string => `lock-${mode}-${id}`;
  await Promise.all(
    modes.map(async (mode) => {
      const past = other.thread();
      await past.acquire(kind, wordOf(mode), leasesMs.long);
      await sleep(5000);
      await past.release();
    }),
  );
  const locks = await Promise.all(
    modes.map(async (mode): Promise<HeldLock> => {
      const [thread, fromMs] = [holder.thread(), Date.now()];
      // Redisson renews only a lock without a lease of its own.
      await thread.acquire(kind, wordOf(mode), driver === 'redisson' ? 0 : leaseMs);
      const acquired = { fromMs, toMs: Date.now() };
      await sleep(5000);
      const queued = hasQueue && { fromMs: Date.now(), toMs: Date.now() };
      if (hasQueue) void other.acquire(kind, wordOf(mode), leasesMs.long);
      return { mode, name: nameOn(system, wordOf(mode)), thread, acquired, queued };
    }),
  );
  const renewer = setInterval(() => {
    if (isRenewedByCaller) for (const { thread } of locks) void thread.check();
  }, leaseMs / 4).unref();
  scenes.set(id, { holder, locks, renewer });
}

beforeAll(async () => {
  // The first start of each library installs it, so the clients start before any lease does.
  const setups: (() => Promise<unknown>)[] = [];
  for (const library of libraries) {
    const other = await start(library, leasesMs.long);
    const holders = new Map<Case, LoggedClient>();
    const own = cases.filter((one) => one.library === library);
    await Promise.all(own.map(async (one) => holders.set(one, await start(library, one.leaseMs))));
    setups.push(() =>
      Promise.all([...holders].map(([one, holder]) => setScene(one, holder, other))),
    );
  }
  for (const [system, { target }] of Object.entries(labs)) await startRecorder(system, target);
  for (const setup of setups) await setup();
}, 2_400_000);

afterAll(async () => {
  for (const { renewer } of scenes.values()) clearInterval(renewer);
  await Promise.all(cleanups.map((cleanup) => cleanup()));
  rmSync(folder, { recursive: true });
  process.stdout.write(
    `Unknown cells of ${cases.length} holders: ${JSON.stringify(unknownCells)}\n`,
  );
});

/** Whether the time from one of the events to some moment of the command lies within the span. */
function agrees(span: TimeBounds | null, events: readonly Period[], command: Period): boolean {
  if (span === null) return true;
  const { minMs = 0, maxMs = Infinity } = span;
  return events.some(
    ({ fromMs, toMs }) =>
      minMs <= command.toMs - fromMs + toleranceMs && maxMs >= command.fromMs - toMs - toleranceMs,
  );
}

function checkTimes(
  { times }: LockJson,
  lock: HeldLock,
  holder: LoggedClient,
  command: Period,
): void {
  const sentMs = holder.sentMs(lock.name);
  const last = sentMs.findLastIndex((ms) => ms < command.fromMs - toleranceMs);
  const log = {
    held: [lock.acquired],
    sinceRenewal: sentMs.slice(last).map((ms) => ({ fromMs: ms, toMs: ms })),
    longestWait: lock.queued ? [lock.queued] : [],
  };
  for (const time of ['held', 'sinceRenewal', 'longestWait'] as const) {
    const facts = JSON.stringify({ shown: times[time], log: log[time], command });
    expect(agrees(times[time], log[time], command), `${time} of ${lock.name}: ${facts}`).toBe(true);
  }
}

/** Each lock has its own state folder, so that no command learns from another case. */
async function run({ library }: Case, { mode, name }: HeldLock, verb: string, ...flags: string[]) {
  const fromMs = Date.now();
  const ran = await fencepost(
    [verb, name, '--context', `${library.system}-${mode}`, '-o', 'json', ...timeouts, ...flags],
    { ...config, XDG_STATE_HOME: join(folder, name) },
  );
  const text = `${verb} ${name}: ${ran.stderr}${ran.stdout}`;
  expect(ran.stdout, text).not.toBe('');
  return {
    code: ran.code,
    text,
    json: JSON.parse(ran.stdout) as unknown,
    fromMs,
    toMs: Date.now(),
  };
}

/** Returns the token of the grant. */
async function checkInspection(one: Case, lock: HeldLock, holder: LoggedClient): Promise<string> {
  const ls = await run(one, lock, 'ls');
  const { locks } = ls.json as { locks: [LockJson] };
  expect(locks, ls.text).toHaveLength(1);
  checkTimes(locks[0], lock, holder, ls);
  const show = await run(one, lock, 'show', '--observe', '2s');
  const shown = show.json as LockJson;
  checkTimes(shown, lock, holder, show);
  const verdict = shown.liveness?.verdict;
  expect(verdict, show.text).not.toMatch(one.state === 'running' ? /dead/ : /^alive/);
  const history = await run(one, lock, 'history');
  const { records } = history.json as { records: { ended: { how: string } }[] };
  const past = records.filter(({ ended }) => !['holding', 'waiting'].includes(ended.how));
  if (lock.mode === 'recorded') {
    expect([locks[0].heldForMs.kind, shown.heldForMs.kind], show.text).toEqual(['known', 'known']);
    expect(past, history.text).toHaveLength(1);
  }
  const isUnknown = {
    held: shown.times.held === null,
    sinceRenewal: shown.times.sinceRenewal === null,
    longestWait: lock.queued !== undefined && shown.times.longestWait === null,
    liveness: verdict === 'undecided',
    pastHolders: past.length === 0,
  };
  const counts = unknownCells[lock.mode];
  for (const [cell, value] of Object.entries(isUnknown))
    counts[cell] = (counts[cell] ?? 0) + Number(value);
  return shown.expectGrant;
}

async function checkRelease(one: Case, lock: HeldLock, token: string): Promise<void> {
  const flags = ['--execute', '--expect', token, '--confirm', lock.name, '--verify', '0s'];
  if (one.state === 'killed') {
    const { code, text } = await run(one, lock, 'release', ...flags, '--holder-stopped', 'killed');
    expect(code, text).toBe(0);
  }
  if (one.state !== 'running') return;
  const stuck = await run(one, lock, 'ls', '--stuck');
  expect(stuck.text).not.toContain('"verdict": "stuck"');
  const { code, json, text } = await run(one, lock, 'release', ...flags);
  expect(code, text).toBe(5);
  expect((json as { refusedBy: string[] }).refusedBy.join(), text).toMatch(
    /no-renewal|owner-connection/,
  );
  expect((await run(one, lock, 'ls')).json).toMatchObject({ locks: [{ state: 'held' }] });
  await lock.thread.check();
}

test.concurrent.for(cases)('$id', async (one) => {
  const scene = scenes.get(one.id);
  if (scene === undefined) throw new Error('the holder was not started');
  const { holder, locks, renewer } = scene;
  if (one.state !== 'running') clearInterval(renewer);
  if (one.state === 'paused') holder.signal('SIGSTOP');
  if (one.state === 'killed') await holder.kill();
  // A holder that has just stopped looks like a running one.
  await sleep(5000);
  await Promise.all(
    locks.map(async (lock) => {
      await checkRelease(one, lock, await checkInspection(one, lock, holder));
    }),
  );
});
