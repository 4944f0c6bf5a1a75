/** Runs orders of the user's statements on the database alone, with no lock and no worker processes. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { LimitFunction } from 'p-limit';
import type { Scenario } from '../../domain/run/scenario.ts';
import {
  allWork,
  type StatementReport,
  type Stop,
  type WorkStatement,
} from '../../domain/run/sql-work.ts';
import type { CheckResult } from '../../domain/run/verdict.ts';
import { sleep, untilAborted } from '../../domain/waiting.ts';
import { CustomChecks } from '../resource/scenario-checks.ts';
import { isDataCheck, withInvariants, workEnv } from './checks.ts';
import { usesValue } from './compile.ts';
import { Interleaver, stuckMs } from './interleaver.ts';
import { KnownOrders } from './known-orders.ts';
import type { AnyOrder, OrderHolder } from './orders.ts';
import { resetter, type OpenWork } from './reset.ts';
import { amount } from '../../domain/amount.ts';

export interface OrderResult {
  /** The turns as they were taken. */
  readonly taken: string;
  /** If no statement binds the token, theirs may be those of an equal order. */
  readonly statements: readonly StatementReport[];
  readonly checks: readonly CheckResult[];
  /** The invariants that count, and are violated. */
  readonly violated: readonly string[];
  /** Why the order is no pass, apart from a violation. */
  readonly doubt: string | undefined;
}

/** @param waits its time really passes @throws {Interrupted | TargetError | InputFileError} */
export type PlayOrder = (order: AnyOrder, waits?: boolean) => Promise<OrderResult>;

interface Playing {
  readonly interleaver: Interleaver;
  readonly checks: CustomChecks;
  readonly known: KnownOrders<OrderResult>;
  readonly sleepMs: number;
  readonly signal: AbortSignal;
}

const noteEveryMs = 15_000;

export class Replayer {
  /** With only the invariants that the database decides. */
  readonly scenario: Scenario;
  readonly #open: OpenWork;
  readonly #inTurn: LimitFunction;
  readonly #bound: readonly ('fence' | 'attempt')[];
  readonly #known = new Map<string, KnownOrders<OrderResult>>();
  readonly #onNote: ((note: string) => void) | undefined;
  #played = 0;
  #notedMs = performance.now();

  constructor(
    scenario: Scenario,
    open: OpenWork,
    inTurn: LimitFunction,
    onNote?: (note: string) => void,
  ) {
    this.#onNote = onNote;
    this.scenario = withInvariants(scenario, isDataCheck);
    this.#open = open;
    this.#inTurn = inTurn;
    this.#bound = (['fence', 'attempt'] as const).filter((name) => usesValue(open.work, name));
  }

  /**
   * `use` has the database to itself. An order that has already run is not repeated.
   * @param round each round of `--repeat` runs its own orders
   */
  series<T>(signal: AbortSignal, use: (play: PlayOrder) => Promise<T>, round = 1): Promise<T> {
    const reset = resetter(this.#open, signal);
    const { work, database } = this.#open;
    // Hundreds of other orders would run into the same timeout.
    let timedOut: string | undefined;
    const play: PlayOrder = async (order, waits = false) => {
      const known = this.#knownLike(order, round);
      const earlier = known.find(order.turns);
      // Thousands of these in a row must not keep the workers of an execution waiting.
      if (earlier !== undefined) return nextTurn(earlier);
      if (timedOut !== undefined)
        return { taken: '', statements: [], checks: [], violated: [], doubt: timedOut };
      await reset();
      const sleepMs = waits ? order.elapsedMs : 0;
      const interleaver = new Interleaver(work, database, {
        ...order,
        elapsedMs: order.elapsedMs - sleepMs,
      });
      const checks = this.checks(signal, interleaver);
      const limitMs = performance.now() + sleepMs + stuckMs;
      const playing = this.#play(order, { interleaver, checks, known, sleepMs, signal });
      const result = await untilAborted(playing, signal, { definite: false }).finally(() =>
        interleaver.close(),
      );
      this.#noteProgress();
      if (performance.now() > limitMs) timedOut = result.doubt;
      return result;
    };
    return this.#inTurn(() => use(play));
  }

  checks(signal: AbortSignal, interleaver?: Interleaver): CustomChecks {
    return new CustomChecks(this.scenario, {
      query: (sql) => this.#open.database.query(sql, interleaver?.clockAheadMs),
      isLocked: interleaver && (() => interleaver.locksTable()),
      env: workEnv(this.#open),
      signal,
    });
  }

  #noteProgress(): void {
    this.#played += 1;
    if (performance.now() - this.#notedMs < noteEveryMs) return;
    this.#notedMs = performance.now();
    this.#onNote?.(`${this.scenario.name}: ${amount(this.#played, 'order')} replayed so far`);
  }

  /** The orders that differ from this one only in the sequence of their turns. */
  #knownLike(
    { holders, turns, elapsedMs, earlyShare, endsSession }: AnyOrder,
    round: number,
  ): KnownOrders<OrderResult> {
    const roles = holders.map((holder) =>
      [
        holder.owner,
        holder.worker,
        holder.operation.name,
        turns.split(holder.owner).length,
        ...this.#bound.map((name) => holder[name]),
      ].join(),
    );
    // Only orders of two holders are compared.
    const sequence = holders.length > 2 ? turns : '';
    const key = [round, elapsedMs, earlyShare, endsSession, sequence, ...roles.sort()].join(' ');
    const known = this.#known.get(key) ?? new KnownOrders();
    this.#known.set(key, known);
    return known;
  }

  async #play(order: AnyOrder, playing: Playing): Promise<OrderResult> {
    const { interleaver, checks, known, signal } = playing;
    const { taken, decisive } = await takeTurns(order, playing);
    await checks.run('after', 'at the end');
    signal.throwIfAborted();
    const { statements } = interleaver;
    const [failure] = statementFailures(statements);
    // The data of work that an error ended says nothing about the order.
    const results = failure === undefined ? checks.results() : [];
    const counted = results.filter((one) =>
      this.scenario.invariants.some(({ name }) => name === one.invariant),
    );
    const result = {
      taken,
      statements,
      checks: results,
      violated: counted.filter(({ verdict }) => verdict === 'violated').map((one) => one.invariant),
      doubt:
        failure ??
        counted.find(({ verdict }) => verdict !== 'held' && verdict !== 'violated')?.note,
    };
    known.noteResult(order.holders.length > 2 ? '' : decisive, result);
    return result;
  }
}

/** A blocked worker takes its turns as soon as it can. @returns `decisive`: the turns until one worker was left */
async function takeTurns(
  { holders, turns, isRelay }: AnyOrder,
  { interleaver, checks, known, sleepMs, signal }: Playing,
): Promise<{ readonly taken: string; readonly decisive: string }> {
  let [taken, left] = ['', turns];
  let decisive: string | undefined;
  const done = new Map<string, number>();
  for (;;) {
    signal.throwIfAborted();
    const waiting = left;
    const active = holders.filter(
      ({ owner }) => waiting.includes(owner) && interleaver.stateOf(owner) !== 'over',
    );
    const queued = isRelay && isWorking(holders[1], active, interleaver) ? holders[2] : undefined;
    const ready = active.filter(
      (one) => one !== queued && interleaver.stateOf(one.owner) === 'ready',
    );
    const [holder] = ready.toSorted((a, b) => waiting.indexOf(a.owner) - waiting.indexOf(b.owner));
    if (active.length < 2) decisive ??= taken;
    if (holder === undefined) return { taken, decisive: decisive ?? taken };
    const { owner } = holder;
    if (ready.length < active.length) known.noteForced(taken, owner);
    if (done.size === 1 && !done.has(owner)) await sleep(sleepMs, signal);
    left = left.replace(owner, '');
    taken += owner;
    await takeTurn(holder, done, { interleaver, checks }, !left.includes(owner));
  }
}

function isWorking(
  holder: OrderHolder | undefined,
  active: readonly OrderHolder[],
  interleaver: Interleaver,
): boolean {
  return (
    holder !== undefined &&
    (active.includes(holder) || interleaver.stateOf(holder.owner) === 'blocked')
  );
}

/** @param done the number of turns that each holder has taken */
async function takeTurn(
  holder: OrderHolder,
  done: Map<string, number>,
  { interleaver, checks }: Pick<Playing, 'interleaver' | 'checks'>,
  isLast: boolean,
): Promise<void> {
  const { owner, operation } = holder;
  const index = done.get(owner) ?? 0;
  done.set(owner, index + 1);
  const stop = operation.stops[index];
  await interleaver.runTo(holder, stop?.name ?? allWork);
  if (isLast && index + 1 < operation.stops.length) await interleaver.disconnect(owner);
  await checks.run('during', `after ${stopText(stop)} of ${holder.worker}`);
}

/** @param stop undefined after the last */
export function stopText(stop: Stop<WorkStatement> | undefined): string {
  if (stop === undefined) return 'the release';
  return stop.statement === undefined ? `commit ${stop.name}` : `statement ${stop.statement.label}`;
}

export function statementFailures(statements: readonly StatementReport[]): readonly string[] {
  return statements
    .filter(({ outcome }) => outcome === 'failed')
    .map(
      ({ statement, worker, result }) => `statement ${statement} of ${worker} failed: ${result}`,
    );
}

export async function playAll(
  play: PlayOrder,
  orders: readonly AnyOrder[],
  waits = false,
): Promise<readonly OrderResult[]> {
  const results = [];
  for (const order of orders) results.push(await play(order, waits));
  return results;
}
