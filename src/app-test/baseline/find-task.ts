/** Recognizes a worker that takes a task from a Redis queue before it takes a lock of its own. */
import type { InstanceName } from '../../domain/run/app-report.ts';
import { maskName } from '../../proxy/mask.ts';
import type { TaskCycle } from '../instance/cycle.ts';
import type { Instance } from '../instance/instance.ts';
import { profileOf } from '../instance/profile.ts';
import type { InstanceGrant } from '../lock/grant.ts';
import type { Testbed } from '../testbed/testbed.ts';
import { firstDrainMs, idleMs } from '../testbed/timing.ts';
import { countsOf, namesOf, signaturesOf, type Exchange } from '../traffic/trace.ts';
import { asksForTask } from '../unit/task.ts';
import { baselineRun } from './serial-sequences.ts';
import type { Take } from './takes.ts';
import { isLocked, startWatched, type WarmUp } from './warm-up.ts';

/** A run in which the worker first had to wait for its task. */
export interface FoundTask {
  readonly cycle: TaskCycle;
  readonly instance: Instance;
  readonly grants: readonly InstanceGrant[];
  readonly startup: readonly Exchange[];
}

/** A first run in which the worker took a task, and then a lock of its own. */
export interface TaskRun {
  readonly take: Take;
  /** The run with that lock alone. */
  readonly run: WarmUp;
}

/** @returns undefined if the only lock is the queue's own claim on the task */
export function ownLockOf(first: WarmUp): TaskRun | undefined {
  const { takes, instance } = first;
  const ofQueue = new Set(takes.flatMap(({ exchange }) => exchange.request.records ?? []));
  const isClaim = ({ record, acquiredBy, releasedBy }: InstanceGrant): boolean =>
    [record, ...[acquiredBy, releasedBy].flatMap((one) => one?.request.records ?? [])].some((one) =>
      ofQueue.has(one),
    );
  const lock = first.lockAmong((grant) => !isClaim(grant));
  const [grant] = lock.grants;
  if (grant?.releasedBy === undefined || lock.scope.guessed === true) return undefined;
  const last = takes.findLast(({ exchange }) => exchange.arrivedMs < grant.fromMs);
  // Several threads may each have taken a task by then.
  const take = takes.find(({ source }) => source.record === last?.source.record);
  return take && { take, run: { ...first, ...lock, profile: profileOf(instance, lock.grants) } };
}

/**
 * Runs the worker without a task until it is silent, and then with one. What it uses without a task
 * belongs to the queue.
 * @throws {Inconclusive}
 */
export function studyTask(
  testbed: Testbed,
  name: InstanceName,
  { run: first, take }: TaskRun,
): Promise<FoundTask> {
  const cycle = provisionalCycle(first, take);
  const model = { scope: first.scope, profile: { ...first.profile, cycle } };
  const executor = baselineRun(testbed, model, name === 'A' ? 'task' : 'task-b');
  return executor.run([name], async () => {
    const instance = await startWatched(executor, name, { untriggered: true });
    const { trace, deferrals } = instance.gate;
    await executor.untilReady(instance);
    await executor.waitFor(() => performance.now() - trace.progressMs > firstDrainMs);
    const startup = [...trace.exchanges];
    const ids = await queuedIds(testbed, cycle);
    const { rule } = deferrals;
    const blockedMs: number[] = [];
    deferrals.rule = (channel, request) => {
      const isDeferred = rule?.(channel, request) === true;
      const isNew = isDeferred && request.blocking === true && instance.mayBegin;
      if (isNew) blockedMs.push(performance.now());
      return isDeferred;
    };
    instance.allowTrigger();
    await executor.finish();
    const grants = executor.tracker.grantsOf(name);
    const sent = trace.exchanges.slice(startup.length);
    const timers = lateTimers(sent, cycle, grants);
    for (const { signature } of timers) cycle.background.add(signature);
    const unit = sent.filter((one) => !timers.includes(one));
    const keys = queueKeys(startup, unit, grants, { names: cycle.keys, ids });
    const work = unit.filter((one) => isWork(one, { ...cycle, keys }, startup, grants));
    const blocksWhenDone = (blockedMs[0] ?? 0) > (work.at(-1)?.arrivedMs ?? Infinity);
    const signatures = new Set(signaturesOf(work, () => true));
    for (const one of signatures) cycle.background.delete(one);
    const found = { ...cycle, keys, work: signatures, blocksWhenDone };
    return { cycle: found, instance, grants, startup };
  });
}

/** The requests to the queue's server that follow the full wait. On a busy machine, the run lasts long enough to show some. */
function lateTimers(
  sent: readonly Exchange[],
  { channel }: TaskCycle,
  grants: readonly InstanceGrant[],
): readonly Exchange[] {
  let lastMs = grants.at(-1)?.toMs ?? Infinity;
  const timers: Exchange[] = [];
  for (const exchange of sent.filter(({ isBackground }) => isBackground !== true)) {
    if (exchange.channel === channel && exchange.arrivedMs - lastMs > idleMs) timers.push(exchange);
    else lastMs = Math.max(lastMs, exchange.arrivedMs);
  }
  return timers;
}

/** The generated IDs in the queue. A `setup` step makes new ones for every run. */
async function queuedIds({ services }: Testbed, { channel, source }: TaskCycle): Promise<string[]> {
  const keys = await services.get(channel)?.data?.saveKeys?.([source.name], 'exact');
  return generatedIds(JSON.stringify(keys?.map(({ rows }) => rows) ?? []));
}

function generatedIds(text: string): string[] {
  const words = text.match(/[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}|[a-z\d]{16,}/gi) ?? [];
  return words.filter((word) => /\d/.test(word));
}

function provisionalCycle({ instance, section }: WarmUp, take: Take): TaskCycle {
  const { exchange, source } = take;
  const { exchanges } = instance.gate.trace;
  const startup = exchanges.slice(0, exchanges.indexOf(exchange));
  return {
    kind: 'task',
    opener: exchange.signature,
    startupCounts: countsOf(startup.filter(({ ordinal }) => ordinal > 0)),
    channel: exchange.channel,
    source: { name: source.name, record: source.record },
    records: exchange.request.records ?? [],
    keys: new Set(namesOf(exchange.request)),
    work: new Set(signaturesOf(section, () => true)),
    background: new Set(),
    needsCopy: source.rows.length === 1,
    blocksWhenDone: false,
  };
}

/**
 * The keys that the worker uses without a task, those named after the task's ID, and those that share
 * a request with any of these. A key that the task uses under its lock is never among them.
 */
function queueKeys(
  startup: readonly Exchange[],
  unit: readonly Exchange[],
  grants: readonly InstanceGrant[],
  take: { readonly names: ReadonlySet<string>; readonly ids: readonly string[] },
): ReadonlySet<string> {
  const ofTake = [...take.names];
  const keysOf = ({ request }: Exchange): readonly string[] =>
    request.sql === undefined ? namesOf(request) : [];
  const isOfTask = (one: Exchange): boolean =>
    (one.lockEffect !== undefined || isLocked(one, grants)) &&
    !repeatsWithoutTask(one, startup) &&
    !keysOf(one).some((name) => ofTake.includes(name));
  const used = new Set(unit.filter(isOfTask).flatMap(keysOf));
  const keys = new Set([...ofTake, ...startup.flatMap(keysOf)].filter((one) => !used.has(one)));
  const others = unit.filter((one) => !isOfTask(one));
  for (const record of others.flatMap(({ request }) => request.records ?? [])) {
    const name = maskName(record.replace(/^\d+:/, ''));
    const isOfId = generatedIds(record).some((id) => take.ids.includes(id));
    if (isOfId && !used.has(name)) keys.add(name);
  }
  for (let size = 0; size < keys.size;) {
    size = keys.size;
    const linked = others.map(keysOf).filter((names) => names.some((name) => keys.has(name)));
    for (const name of linked.flat()) if (!used.has(name)) keys.add(name);
  }
  return keys;
}

function repeatsWithoutTask({ signature }: Exchange, startup: readonly Exchange[]): boolean {
  return startup.filter((one) => one.signature === signature).length > 1;
}

/** Under the lock, the task may use the queue too, as when it enqueues another task. */
function isWork(
  exchange: Exchange,
  cycle: TaskCycle,
  startup: readonly Exchange[],
  grants: readonly InstanceGrant[],
): boolean {
  const { request, signature } = exchange;
  if (request.setup === true || asksForTask(cycle, exchange)) return false;
  const names = namesOf(request);
  const usesOnlyQueue = request.usesNoData === true || names.every((one) => cycle.keys.has(one));
  if (request.sql !== undefined || request.http !== undefined || !usesOnlyQueue) return true;
  const wasSentIdle = startup.some((one) => one.signature === signature);
  return !wasSentIdle && (isLocked(exchange, grants) || names.length === 0);
}
