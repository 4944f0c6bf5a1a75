/** Finds out where a login is kept, and lets all runs share one `before` if a snapshot holds it. */
import { answerOf } from '../instance/caller.ts';
import { rewind } from '../reuse/rest.ts';
import type { Executor } from '../engine/executor.ts';
import { takeSnapshot } from '../engine/reset.ts';
import type { LoginFacts, Testbed } from '../testbed/testbed.ts';
import { drainMs, firstDrainMs, firstIdleMs } from '../testbed/timing.ts';
import { actionLists } from '../file/actions.ts';
import { performAside, type Aside } from '../instance/aside.ts';
import { requireProxies } from '../instance/bypass.ts';
import type { Instance } from '../instance/instance.ts';
import { moveToPrepare } from '../instance/sharing.ts';
import { LockDiscovery } from '../lock/discovery.ts';
import { durableWrites, workOf } from '../traffic/transactions.ts';
import { baselineRun } from './serial-sequences.ts';
import { signaturesOf } from '../traffic/trace.ts';

export interface LoginCheck {
  readonly logins?: LoginFacts;
  /** Why `before` is not performed only once, completing "because". */
  readonly repeatReason?: string | undefined;
}

/**
 * The operations run in the process that served `before`, and then in one that did not.
 * @param obstacle why the runs cannot share a snapshot, if the file does not show that
 * @throws {Inconclusive}
 */
export async function prepareLogins(
  testbed: Testbed,
  obstacle: string | undefined,
): Promise<LoginCheck> {
  const { file, store } = testbed;
  if (file.app.before === undefined) return {};
  const reason = obstacle ?? snapshotObstacle(testbed);
  const scope = await new LockDiscovery(store, file.lock.name).initialScope(testbed.live);
  // A service without a trigger would count as a worker.
  const app = { ...file.app, trigger: file.app.before };
  const served = { ...testbed, file: { ...file, app } };
  const run = <T>(name: string, work: (own: Executor, host: Instance) => Promise<T>): Promise<T> =>
    baselineRun(served, { scope, profile: undefined }, name).run([], async (executor) => {
      const host = await startReady(executor);
      await executor.callers.logIn(() => host, file.app.companions ? firstIdleMs : firstDrainMs);
      await requireProxies(host);
      return work(executor, host);
    });
  const [first, check] = await run('login', async (executor, host) => {
    const restore =
      file.app.reuse && !outsideData(testbed) ? await takeSnapshot(testbed) : undefined;
    const usual = await performAll(testbed, executor, host);
    const again = (await rewind(host, executor, restore))
      ? await performAll(testbed, executor, host)
      : usual;
    // A cached session may outlast a restore of the data. A new login is then cheaper than a new process.
    const isUsedUp = !usual.every((one, index) => isRepeatedBy(writesOf(one), again[index]));
    const own = { usual, isUsedUp, reason };
    await executor.stop();
    const isRestored = (await restore?.()) === true;
    return [own, isRestored && (await tryElsewhere(testbed, executor, own))] as const;
  });
  return check || run('login-elsewhere', (executor) => tryElsewhere(testbed, executor, first));
}

interface FirstLogin {
  readonly usual: readonly Aside[];
  readonly isUsedUp: boolean;
  readonly reason: string | undefined;
}

/** Call it when the servers have the data that `before` left. */
async function tryElsewhere(
  testbed: Testbed,
  executor: Executor,
  { usual, isUsedUp, reason }: FirstLogin,
): Promise<LoginCheck> {
  await executor.stop();
  const restore = reason === undefined && !isUsedUp ? await takeSnapshot(testbed) : undefined;
  const elsewhere = await performAll(testbed, executor, await startReady(executor));
  const isLocal = !usual.every((one, index) => isRepeatedBy(one, elsewhere[index]));
  const logins = { isUsedUp, isLocal };
  const local = 'its effect does not reach another process, as with sessions in memory.';
  if (isLocal) return { logins, repeatReason: local };
  if (isUsedUp)
    return { logins, repeatReason: 'a process remembers what a caller did in an earlier trial.' };
  if (restore !== undefined)
    Object.assign(testbed.prepared, { restore, callers: executor.callers.loggedIn });
  return { logins, repeatReason: reason };
}

/** A cache may save reads. */
function writesOf(one: Aside): Aside {
  return { ...one, exchanges: [...durableWrites(one.exchanges).keys()] };
}

/** Names a server whose data no snapshot holds. */
function outsideData({ file, live }: Testbed): string | undefined {
  const [name] =
    Object.entries(file.dependencies).find(
      ([, { type, url }]) => type === 'process' || url !== undefined,
    ) ?? [];
  return live ? 'your lock service' : name && `"${name}"`;
}

function snapshotObstacle(testbed: Testbed): string | undefined {
  const { app, setup } = testbed.file;
  const outside = outsideData(testbed);
  if (!app.reuse) return 'app.reuse is false.';
  if (outside !== undefined) return `no snapshot of ${outside} is taken.`;
  return setup.length > 0 ? `it must follow each step of "setup". ${moveToPrepare}` : undefined;
}

async function startReady(executor: Executor): Promise<Instance> {
  const instance = await executor.start('A', { untriggered: true });
  await executor.untilReady(instance);
  await instance.companions.start();
  await requireProxies(instance);
  return instance;
}

/** Without the requests that the process also sent on its own. */
async function performAll(
  testbed: Testbed,
  executor: Executor,
  host: Instance,
): Promise<readonly Aside[]> {
  const own = signaturesOf(host.valve.trace.exchanges, ({ repetition }) => repetition > 1);
  const asides: Aside[] = [];
  const quietMs = testbed.file.app.companions ? firstDrainMs : drainMs;
  for (const [[key], steps] of actionLists(testbed.file.app)) {
    if (key === 'before' || key === 'after') continue;
    const caller = executor.callers.copyOf(key === 'b' ? 'B' : 'A');
    const { result, exchanges } = await performAside(host, caller, steps, quietMs);
    await requireProxies(host);
    const work = workOf(exchanges).filter(({ signature }) => !own.includes(signature));
    asides.push({ result, exchanges: work });
  }
  return asides;
}

/** A refusal may have the usual status, but it leaves out requests. A new process may add some. */
function isRepeatedBy(usual: Aside, other: Aside | undefined): boolean {
  const sent = new Set(other?.exchanges.map(({ signature }) => signature));
  return (
    other !== undefined &&
    answerOf(usual.result) === answerOf(other.result) &&
    usual.exchanges.every(({ signature }) => sent.has(signature))
  );
}
