/** Takes the turns of one order, and checks the invariants on the way and at the end. */
import { allWork, type Stop, type WorkStatement } from '../../domain/run/sql-work.ts';
import { sleep } from '../../domain/waiting.ts';
import type { CustomChecks } from '../resource/scenario-checks.ts';
import type { Interleaver } from './interleaver.ts';
import { nextWorker } from './known-orders.ts';
import type { AnyOrder, OrderHolder } from './orders.ts';

export interface TurnContext {
  readonly interleaver: Interleaver;
  readonly checks: CustomChecks;
  /** The invariants without `when` that no commit violates if the workers take turns. */
  readonly steady: readonly string[];
  /** Those of them that no change to the work violates at the end, such as a limit on running jobs. */
  readonly ongoing: readonly string[];
  readonly onReady: (taken: string, workers: string) => void;
  /** The real wait before the second holder begins. */
  readonly sleepMs: number;
  readonly signal: AbortSignal;
}

interface TakenTurns {
  readonly taken: string;
  /** The invariants that were violated on the way, and that are satisfied at the end. */
  readonly transient: readonly string[];
}

export async function takeTurns(order: AnyOrder, context: TurnContext): Promise<TakenTurns> {
  const { interleaver, checks, signal } = context;
  let [taken, left] = ['', order.turns];
  let dueAtEnd = checks.dueAt('after');
  let intact: readonly string[] = [];
  let watched: readonly string[] = [];
  const damaged: string[] = [];
  for (;;) {
    signal.throwIfAborted();
    const ready = readyWorkers(order, left, interleaver);
    context.onReady(taken, ready);
    const next = nextWorker(left, ready);
    const holder = order.holders.find(({ owner }) => owner === next);
    if (holder === undefined) break;
    const { owner, worker } = holder;
    if (new Set(taken).size === 1 && !taken.includes(owner)) {
      if (order.isBeforeExpiry) dueAtEnd = await checks.satisfied(dueAtEnd);
      await sleep(context.sleepMs, signal);
    }
    if (!taken.endsWith(owner)) {
      intact = await intactAtResumption(owner, taken, context);
      watched = await watchedInTurn(order, owner, taken, context);
    }
    left = left.replace(owner, '');
    const where = await takeTurn(
      holder,
      taken.split(owner).length - 1,
      !left.includes(owner),
      context,
    );
    taken += owner;
    if (interleaver.stateOf(owner) === 'over')
      damaged.push(...(await checks.runNamed(intact, `after ${worker} resumed and finished`)));
    else if (!interleaver.hasOpenTransaction)
      damaged.push(...(await checks.runNamed(watched, where)));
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
 * @returns those that it finds satisfied, if another worker is unfinished
 */
async function intactAtResumption(
  owner: string,
  taken: string,
  { interleaver, checks, steady }: TurnContext,
): Promise<readonly string[]> {
  const unfinished = [...new Set(taken)].filter((one) => interleaver.stateOf(one) !== 'over');
  if (!unfinished.includes(owner) || unfinished.length < 2 || interleaver.hasOpenTransaction)
    return [];
  return checks.satisfied(steady);
}

/**
 * Once two operations overlap, the ongoing invariants are checked after each commit. After a jump in
 * time, that applies only to the stale worker: the others may need several commits to clean up after it.
 */
async function watchedInTurn(
  { elapsedMs }: AnyOrder,
  owner: string,
  taken: string,
  { interleaver, checks, ongoing }: TurnContext,
): Promise<readonly string[]> {
  const overlaps = [...new Set(taken)].some((one) => interleaver.stateOf(one) !== 'over');
  if (!overlaps) return [];
  if (elapsedMs === 0) return ongoing;
  return taken.startsWith(owner) && !interleaver.hasOpenTransaction
    ? checks.satisfied(ongoing)
    : [];
}

/** @returns the place that it has reached, for a message */
async function takeTurn(
  holder: OrderHolder,
  index: number,
  isLast: boolean,
  { interleaver, checks }: TurnContext,
): Promise<string> {
  const { owner, operation } = holder;
  const stop = operation.stops[index];
  await interleaver.runTo(holder, stop?.name ?? allWork);
  if (isLast && index + 1 < operation.stops.length) await interleaver.disconnect(owner);
  const where = `after ${stopText(stop)} of ${holder.worker}`;
  await checks.run('during', where);
  return where;
}

/** @param stop undefined after the last */
export function stopText(stop: Stop<WorkStatement> | undefined): string {
  if (stop === undefined) return 'the release';
  return stop.statement === undefined ? `commit ${stop.name}` : `statement ${stop.statement.label}`;
}
