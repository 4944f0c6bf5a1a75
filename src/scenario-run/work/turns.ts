/** Takes the turns of one order, and checks the invariants on the way and at the end. */
import { allWork, type Stop, type WorkStatement } from '../../chaos/model/sql-work.ts';
import { sleep } from '../../base/domain/waiting.ts';
import type { CustomChecks } from '../resource/scenario-checks.ts';
import type { Interleaver } from './interleaver.ts';
import { nextWorker, type ReadyLog } from './known-orders.ts';
import type { AnyOrder, OrderHolder } from './orders.ts';

export interface TurnContext {
  readonly interleaver: Interleaver;
  readonly checks: CustomChecks;
  /** The invariants without `when` that no commit violates if the workers take turns. */
  readonly steady: readonly string[];
  /** Those of them that only unfinished work can violate, such as a limit on running jobs. */
  readonly ongoing: readonly string[];
  readonly readyLog: ReadyLog;
  /** The real wait before the second holder begins. */
  readonly sleepMs: number;
  readonly signal: AbortSignal;
}

interface TakenTurns {
  readonly taken: string;
  /** The invariants that were violated on the way, and that are satisfied at the end. */
  readonly transient: readonly string[];
}

/** The invariants that a worker must leave satisfied, until another takes a turn. */
interface Watched {
  readonly atCommit: readonly string[];
  readonly atFinish: readonly string[];
}

export async function takeTurns(order: AnyOrder, context: TurnContext): Promise<TakenTurns> {
  const { interleaver, checks, signal } = context;
  let [taken, left] = ['', order.turns];
  const turnCounts = new Map<string, number>();
  const isCheckedDuring = checks.dueAt('during').length > 0;
  let dueAtEnd = checks.dueAt('after');
  let watched: Watched = { atCommit: [], atFinish: [] };
  const damaged: string[] = [];
  for (;;) {
    signal.throwIfAborted();
    const ready = readyWorkers(order, left, interleaver);
    context.readyLog.note(taken.length, ready);
    const next = nextWorker(left, ready);
    const holder = order.holders.find(({ owner }) => owner === next);
    if (holder === undefined) break;
    const { owner } = holder;
    const index = turnCounts.get(owner) ?? 0;
    if (turnCounts.size === 1 && index === 0) {
      if (order.isBeforeExpiry) dueAtEnd = await checks.satisfied(dueAtEnd);
      await sleep(context.sleepMs, signal);
    }
    if (!taken.endsWith(owner)) watched = await watchedFor(owner, taken, order, context);
    left = left.replace(owner, '');
    await takeTurn(holder, index, !left.includes(owner), interleaver);
    if (isCheckedDuring || isDue(watched, holder, interleaver))
      damaged.push(...(await checkTurn(holder, index, watched, context)));
    turnCounts.set(owner, index + 1);
    taken += owner;
  }
  const lasting = await checks.runNamed(dueAtEnd, 'at the end');
  return { taken, transient: damaged.filter((name) => !lasting.includes(name)) };
}

function readyWorkers(
  { holders, isRelay }: AnyOrder,
  left: string,
  interleaver: Interleaver,
): string {
  const isReady = (owner: string): boolean =>
    left.includes(owner) && interleaver.stateOf(owner) === 'ready';
  const owners = holders.map(({ owner }) => owner);
  const [, second = ''] = owners;
  const isThirdQueued = isRelay && (isReady(second) || interleaver.stateOf(second) === 'blocked');
  return (isThirdQueued ? owners.slice(0, 2) : owners).filter(isReady).join('');
}

/**
 * A stale worker can do damage that another worker hides by finishing, as when it frees the queue of a
 * running job. So a worker that resumes and finishes must leave the steady invariants as it found them.
 *
 * Once two operations overlap, the ongoing invariants are checked after each commit. After a jump in
 * time, that applies only to the stale worker: the others may need several commits to clean up after it.
 */
async function watchedFor(
  owner: string,
  taken: string,
  { elapsedMs }: AnyOrder,
  { interleaver, checks, steady, ongoing }: TurnContext,
): Promise<Watched> {
  const unfinished = [...new Set(taken)].filter((one) => interleaver.stateOf(one) !== 'over');
  if (unfinished.length === 0) return { atCommit: [], atFinish: [] };
  const resumes =
    unfinished.includes(owner) && unfinished.length > 1 && !interleaver.hasOpenTransaction;
  const ofStale = elapsedMs > 0 && taken.startsWith(owner) ? ongoing : [];
  const intact = await checks.satisfied(await checks.readable(resumes ? steady : ofStale));
  return {
    atCommit: elapsedMs === 0 ? ongoing : ofStale.filter((name) => intact.includes(name)),
    atFinish: resumes ? intact : [],
  };
}

async function takeTurn(
  holder: OrderHolder,
  index: number,
  isLast: boolean,
  interleaver: Interleaver,
): Promise<void> {
  const { stops } = holder.operation;
  await interleaver.runTo(holder, stops[index]?.name ?? allWork);
  if (isLast && index + 1 < stops.length) await interleaver.disconnect(holder.owner);
}

function isDue(
  { atCommit, atFinish }: Watched,
  { owner }: OrderHolder,
  interleaver: Interleaver,
): boolean {
  return atCommit.length > 0 || (atFinish.length > 0 && interleaver.stateOf(owner) === 'over');
}

/** @returns the watched invariants that are violated */
async function checkTurn(
  { owner, worker, operation }: OrderHolder,
  index: number,
  { atCommit, atFinish }: Watched,
  { interleaver, checks }: TurnContext,
): Promise<readonly string[]> {
  const stop = operation.stops[index];
  const where = `after ${stopText(stop)} of ${worker}`;
  await checks.run('during', where);
  const finished = interleaver.stateOf(owner) === 'over' ? atFinish : [];
  const mayHaveCommitted = stop?.statement?.isExternal ?? true;
  const committed = mayHaveCommitted ? atCommit.filter((name) => !finished.includes(name)) : [];
  return [
    ...(await checks.runNamed(
      await checks.readable(finished),
      `after ${worker} resumed and finished`,
    )),
    ...(await checks.runNamed(await checks.readable(committed), where)),
  ];
}

/** @param stop undefined after the last */
export function stopText(stop: Stop<WorkStatement> | undefined): string {
  if (stop === undefined) return 'the release';
  return stop.statement === undefined ? `commit ${stop.name}` : `statement ${stop.statement.label}`;
}
