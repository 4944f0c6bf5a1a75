/** Measures what each kind of trial costs, with its repetitions, and from that the work that is left. */
import { getOrInsert } from '../../base/domain/get-or-insert.ts';
import type { AppFaultName } from '../../chaos/model/app-faults.ts';
import type { TrialsLeft } from './trial-forecast.ts';

export interface TrialKind {
  readonly fault: AppFaultName;
  readonly isRealPause: boolean;
}

export interface Cost {
  readonly elapsedMs: number;
  /** Without the waits beside which a further trial may run. */
  readonly activeMs: number;
  /** The time for which it would keep all processors busy. */
  readonly busyMs: number;
}

/** The trials of one kind that have not finished. */
export interface WorkLeft extends TrialKind, Cost {
  readonly trials: number;
  readonly running: number;
}

/** What is assumed about a kind until one of its trials has run. */
export interface ExpectedCosts {
  /** The time that the fault adds to a trial, such as that of an election. */
  readonly faultMs: (fault: AppFaultName) => number;
  /** The time that a real pause adds. */
  readonly pauseMs: number;
}

interface Account extends TrialKind {
  spent: Cost;
  running: number;
  active: number;
  finished: number;
}

const noCost: Cost = { elapsedMs: 0, activeMs: 0, busyMs: 0 };

function costOf(valueOf: (key: keyof Cost) => number): Cost {
  return {
    elapsedMs: valueOf('elapsedMs'),
    activeMs: valueOf('activeMs'),
    busyMs: valueOf('busyMs'),
  };
}

export function totalOf<Key extends string>(
  all: readonly Readonly<Record<Key, number>>[],
  key: Key,
): number {
  return all.reduce((sum, one) => sum + one[key], 0);
}

export class TrialTimes {
  /** The share of the processor time that is in use now. The active trials are charged equal parts of it. */
  busyShare = 0;
  readonly #accounts = new Map<string, Account>();
  readonly #expected: ExpectedCosts;
  #chargedUntilMs = performance.now();

  constructor(expected: ExpectedCosts) {
    this.#expected = expected;
  }

  /** @param change how many more trials of the kind are running, and are active */
  note(kind: TrialKind, change: Pick<Account, 'running' | 'active'>): void {
    this.#charge();
    const account = this.#accountOf(kind);
    account.running += change.running;
    account.active += change.active;
  }

  /** Call it once for each trial that ran, however often. */
  finish(kind: TrialKind): void {
    this.#accountOf(kind).finished += 1;
  }

  /** @param pausesWaitAside a further trial may run during a real pause */
  workLeft(left: readonly TrialsLeft[], pausesWaitAside: boolean): readonly WorkLeft[] {
    this.#charge();
    const kinds = left.flatMap(({ fault, trials, realPauses }) => [
      { fault, isRealPause: false, trials },
      { fault, isRealPause: true, trials: realPauses },
    ]);
    return kinds
      .filter(({ trials }) => trials > 0)
      .map((kind) => {
        const { spent, running, finished } = this.#accountOf(kind);
        const each = this.#meanOf(kind, pausesWaitAside);
        const done = costOf((key) => (finished === 0 ? spent[key] : (each[key] * running) / 2));
        const rest = costOf((key) => Math.max(0, kind.trials * each[key] - done[key]));
        return { ...kind, ...rest, running };
      });
  }

  #meanOf({ fault, isRealPause }: TrialKind, pausesWaitAside: boolean): Cost {
    const { faultMs, pauseMs } = this.#expected;
    const own = this.#accountOf({ fault, isRealPause });
    if (own.finished > 0) return meanOf([own]);
    if (isRealPause) {
      const shortened = this.#meanOf({ fault, isRealPause: false }, pausesWaitAside);
      return withWait(shortened, pauseMs, pausesWaitAside ? 0 : pauseMs);
    }
    const plain = [...this.#accounts.values()].filter(
      (one) =>
        one.finished > 0 && faultMs(one.fault) === 0 && (pausesWaitAside || !one.isRealPause),
    );
    const { activeMs, busyMs } = meanOf(plain);
    return withWait({ elapsedMs: activeMs, activeMs, busyMs }, faultMs(fault), faultMs(fault));
  }

  #accountOf({ fault, isRealPause }: TrialKind): Account {
    const counts = { running: 0, active: 0, finished: 0 };
    const open = (): Account => ({ fault, isRealPause, spent: noCost, ...counts });
    return getOrInsert(this.#accounts, `${fault} ${isRealPause}`, open);
  }

  #charge(): void {
    const nowMs = performance.now();
    const forMs = nowMs - this.#chargedUntilMs;
    this.#chargedUntilMs = nowMs;
    const accounts = [...this.#accounts.values()];
    const busyEach = this.busyShare / Math.max(1, totalOf(accounts, 'active'));
    for (const account of accounts) {
      const { spent, running, active } = account;
      const rates = { elapsedMs: running, activeMs: active, busyMs: active * busyEach };
      account.spent = costOf((key) => spent[key] + rates[key] * forMs);
    }
  }
}

/** A trial that is running is taken to be half done. */
function meanOf(accounts: readonly Account[]): Cost {
  const trials = totalOf(accounts, 'finished') + totalOf(accounts, 'running') / 2;
  const costs = accounts.map(({ spent }) => spent);
  return costOf((key) => totalOf(costs, key) / Math.max(1, trials));
}

function withWait(cost: Cost, elapsedMs: number, activeMs: number): Cost {
  return { ...cost, elapsedMs: cost.elapsedMs + elapsedMs, activeMs: cost.activeMs + activeMs };
}
