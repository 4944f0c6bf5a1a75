/** Runs orders of the user's statements on the database alone, with no lock and no worker processes. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { LimitFunction } from 'p-limit';
import type { Scenario } from '../../chaos/model/scenario.ts';
import type { StatementReport } from '../../chaos/model/sql-work.ts';
import type { CheckResult } from '../../chaos/model/verdict.ts';
import { untilAborted } from '../../base/domain/waiting.ts';
import { CustomChecks } from '../resource/scenario-checks.ts';
import { isDataCheck, withInvariants, workEnv } from './checks.ts';
import { usesValue } from './compile.ts';
import { Interleaver, stuckMs } from './interleaver.ts';
import { KnownOrders, ReadyLog } from './known-orders.ts';
import type { AnyOrder } from './orders.ts';
import { withProgress } from './progress.ts';
import { resetData, type OpenWork } from './reset.ts';
import { SharedReports } from './shared-reports.ts';
import { takeTurns, type TurnContext } from './turns.ts';

export interface OrderResult {
  /** The turns as they were taken. */
  readonly taken: string;
  /** If no statement binds the token, theirs may be those of an equal order. */
  readonly statements: readonly StatementReport[];
  readonly checks: readonly CheckResult[];
  /** The invariants that count, and are violated. */
  readonly violated: readonly string[];
  /** Those of them that were satisfied again at the end. */
  readonly transient: readonly string[];
  /** Why the order is no pass, apart from a violation. */
  readonly doubt: string | undefined;
}

/** @param waits its time really passes @throws {Interrupted | TargetError | InputFileError} */
export type PlayOrder = (order: AnyOrder, waits?: boolean) => Promise<OrderResult>;

type WatchedInvariants = Pick<TurnContext, 'steady' | 'ongoing'>;

export class Replayer {
  /** With only the invariants that the database decides. */
  readonly scenario: Scenario;
  readonly #open: OpenWork;
  readonly #inTurn: LimitFunction;
  readonly #bound: readonly ('fence' | 'attempt')[];
  readonly #known = new Map<string, KnownOrders<OrderResult>>();
  readonly #reports = new SharedReports();
  readonly #measured = { orders: 0, tookMs: 0 };
  #watched: WatchedInvariants = { steady: [], ongoing: [] };

  constructor(scenario: Scenario, open: OpenWork, inTurn: LimitFunction) {
    this.scenario = withInvariants(scenario, isDataCheck);
    this.#open = open;
    this.#inTurn = inTurn;
    this.#bound = (['fence', 'attempt'] as const).filter((name) => usesValue(open.work, name));
  }

  /** Call it before any order in which operations overlap, because results are remembered. */
  watch(invariants: WatchedInvariants): void {
    this.#watched = invariants;
  }

  /**
   * `use` has the database to itself. An order that has already run is not repeated.
   * @param round each round of `--repeat` runs its own orders
   */
  series<T>(signal: AbortSignal, use: (play: PlayOrder) => Promise<T>, round = 1): Promise<T> {
    // Hundreds of other orders would run into the same timeout.
    let timedOut: string | undefined;
    const play: PlayOrder = async (order, waits = false) => {
      const known = this.#knownLike(order, round);
      const earlier = known.find(order.turns);
      // Thousands of these in a row must not keep the workers of an execution waiting.
      if (earlier !== undefined) return nextTurn(earlier);
      if (timedOut !== undefined)
        return {
          taken: '',
          statements: [],
          checks: [],
          violated: [],
          transient: [],
          doubt: timedOut,
        };
      const startedMs = performance.now();
      await resetData(this.#open, signal);
      const sleepMs = waits ? order.elapsedMs : 0;
      const limitMs = performance.now() + sleepMs + stuckMs;
      const readyLog = new ReadyLog();
      const result = await this.#play(order, { sleepMs, signal, readyLog });
      this.#measured.orders += 1;
      this.#measured.tookMs += performance.now() - startedMs;
      known.add(result, readyLog);
      if (performance.now() > limitMs && order.isMutant !== true) timedOut = result.doubt;
      return result;
    };
    return this.#inTurn(() => use(play));
  }

  /** Yields the orders, and from time to time reports how long the rest may take. */
  tracked<Order extends AnyOrder>(
    orders: readonly Order[],
    onNote: (note: string) => void,
    round = 1,
  ): Iterable<Order> {
    const isNew = (order: Order): boolean =>
      this.#knownLike(order, round).find(order.turns) === undefined;
    const costMs = (rest: readonly Order[]): number =>
      (rest.filter(isNew).length * this.#measured.tookMs) / this.#measured.orders;
    return withProgress(orders, costMs, onNote);
  }

  /** Runs an order again, even if its result is known. */
  repeat(order: AnyOrder, waits: boolean, signal: AbortSignal): Promise<OrderResult> {
    return this.#inTurn(async () => {
      await resetData(this.#open, signal);
      return this.#play(order, {
        sleepMs: waits ? order.elapsedMs : 0,
        signal,
        readyLog: new ReadyLog(),
      });
    });
  }

  /** If no statement binds the token, a result may have the tokens of an equal order. This gives it those of `holders`. */
  withToken(report: StatementReport, holders: AnyOrder['holders']): StatementReport {
    const fence = holders.find(({ worker }) => worker === report.worker)?.fence ?? null;
    return fence === report.fence ? report : this.#reports.share({ ...report, fence });
  }

  checks(signal: AbortSignal, interleaver?: Interleaver): CustomChecks {
    return new CustomChecks(this.scenario, {
      query: (sql) => this.#open.database.query(sql, interleaver?.clockAheadMs),
      isLocked: interleaver && (() => interleaver.locksTable()),
      env: workEnv(this.#open),
      signal,
    });
  }

  /** The orders that differ from this one only in the sequence of their turns. */
  #knownLike(
    { holders, turns, elapsedMs, earlyShare, endsSession, isRelay, isBeforeExpiry }: AnyOrder,
    round: number,
  ): KnownOrders<OrderResult> {
    const roles = holders.map((holder) =>
      [
        holder.owner,
        holder.worker,
        holder.operation.name,
        holder.prelude,
        turns.split(holder.owner).length,
        ...this.#bound.map((name) => holder[name]),
      ].join(),
    );
    const takeover = [elapsedMs, earlyShare, endsSession, isRelay, isBeforeExpiry];
    const key = [round, ...takeover, ...roles.sort()].join(' ');
    const known = this.#known.get(key) ?? new KnownOrders();
    this.#known.set(key, known);
    return known;
  }

  async #play(
    order: AnyOrder,
    settings: Pick<TurnContext, 'sleepMs' | 'signal' | 'readyLog'>,
  ): Promise<OrderResult> {
    const { work, database } = this.#open;
    const { sleepMs, signal } = settings;
    const interleaver = new Interleaver(work, database, {
      ...order,
      prelude: order.holders[0]?.prelude,
      elapsedMs: order.elapsedMs - sleepMs,
    });
    const checks = this.checks(signal, interleaver);
    const turns = takeTurns(order, { ...settings, ...this.#watched, interleaver, checks });
    const { taken, transient } = await untilAborted(turns, signal, { definite: false }).finally(
      () => interleaver.close(),
    );
    const statements = interleaver.statements.map((one) => this.#reports.share(one));
    const [failure] = statementFailures(statements);
    // The data of work that an error ended says nothing about the order.
    const results = (failure === undefined ? checks.results() : []).filter(
      ({ exercised }) => exercised > 0 || !order.isBeforeExpiry,
    );
    const counted = results.filter((one) =>
      this.scenario.invariants.some(({ name }) => name === one.invariant),
    );
    return {
      taken,
      statements,
      checks: results,
      violated: counted.filter(({ verdict }) => verdict === 'violated').map((one) => one.invariant),
      transient,
      doubt:
        failure ??
        counted.find(({ verdict }) => verdict !== 'held' && verdict !== 'violated')?.note,
    };
  }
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
