/** Starts the waiting trials in their order, as far as the limits and the sets of servers allow. */
import type { AppFaultName } from '../../chaos/model/app-faults.ts';
import type { ServerSets } from './server-sets.ts';
import type { TrialKind, TrialTimes } from './trial-times.ts';

export interface Ticket {
  readonly fault: AppFaultName;
  /** Among the trials of a fault, the lowest runs first. A negative one goes before any other fault. */
  readonly rank: number;
  /** A trial of a lower stage runs first, whatever its fault. Default: 0. */
  readonly stage?: number;
  /** It waits until no fault has a single trial at a request left. */
  readonly isPair?: boolean;
  /** Nothing else may run meanwhile. */
  readonly alone?: boolean;
  /**
   * It mostly waits, so it may run in addition to the active trials.
   * - `delay`: it waits from its start to its end
   * - `pause`: it is active, except while it is in `pause`
   */
  readonly waits?: 'delay' | 'pause' | undefined;
}

export function kindOf({ fault, waits }: Ticket): TrialKind {
  return { fault, isRealPause: waits === 'pause' };
}

/** How many trials of each kind may run at once. With 0, a trial of that kind counts as active to its end. */
export interface QueueLimits extends Readonly<Record<NonNullable<Ticket['waits']>, number>> {
  readonly active: number;
}

/** What a running trial can learn from the queue, and report to it. */
export interface Turn {
  /** Whether another trial has run at the same time. */
  readonly hadCompany: () => boolean;
  /** Awaits the end of a real pause. */
  readonly pause: (wait: Promise<void>) => Promise<void>;
}

interface QueueOptions<Slot> {
  readonly sets: ServerSets<Slot>;
  readonly times: Pick<TrialTimes, 'note'>;
  readonly faults: readonly AppFaultName[];
  /** The faults take turns, so that one with many trials hides no other. */
  readonly takesTurns?: boolean;
}

interface Entry<Slot> extends Ticket {
  readonly run: (slot: Slot) => Promise<void>;
  readonly cancel: (error: unknown) => void;
  /** Another trial has run at the same time. */
  hadCompany: boolean;
  /** It is in a real pause, during which a further trial may run. */
  isPaused: boolean;
}

/** A turn lasts at least this long and this many trials, whose first may have to start the program. */
const turnMs = 60_000;
const turnTrials = 3;

export class TrialQueue<Slot> {
  readonly sets: ServerSets<Slot>;
  #limits: QueueLimits = { active: 1, delay: 0, pause: 0 };
  readonly #faults: readonly AppFaultName[];
  readonly #times: Pick<TrialTimes, 'note'>;
  readonly #waiting: Entry<Slot>[] = [];
  readonly #running = new Set<Entry<Slot>>();
  readonly #takesTurns: boolean;
  readonly #used = new Map<AppFaultName, { readonly ms: number; readonly trials: number }>();
  readonly #failure = new AbortController();

  constructor({ sets, times, faults, takesTurns = false }: QueueOptions<Slot>) {
    this.sets = sets;
    this.#times = times;
    this.#takesTurns = takesTurns;
    this.#faults = faults;
  }

  get limits(): QueueLimits {
    return this.#limits;
  }

  set limits(limits: QueueLimits) {
    this.#limits = limits;
    this.#dispatchSoon();
  }

  /** Whether a higher limit of active trials could let another one start. */
  get isFull(): boolean {
    const running = [...this.#running];
    return this.#activeCount(running) >= this.#limits.active && !running.some(({ alone }) => alone);
  }

  /** Once any `work` has failed, nothing more starts, and everything that waits rejects with its error. */
  submit<T>(ticket: Ticket, work: (slot: Slot, turn: Turn) => Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const turn: Turn = {
        hadCompany: () => entry.hadCompany,
        pause: (wait) => (this.#waitsAside(entry) ? this.#pause(entry, wait) : wait),
      };
      const entry: Entry<Slot> = {
        ...ticket,
        run: (slot) => work(slot, turn).then(resolve),
        cancel: reject,
        hadCompany: false,
        isPaused: false,
      };
      this.#waiting.push(entry);
      this.#dispatchSoon();
    });
  }

  fail(error: unknown): void {
    this.#failure.abort(error);
    this.#dispatchSoon();
  }

  /** The result of a trial may first lead to a more urgent one. */
  #dispatchSoon(): void {
    setImmediate(() => {
      this.#dispatch();
    });
  }

  #dispatch(): void {
    const { aborted } = this.#failure.signal;
    if (aborted)
      for (const { cancel } of this.#waiting.splice(0)) cancel(this.#failure.signal.reason);
    const due = this.#dueEntries();
    // The others have the first choice, because they gain most from the processes on a set.
    due.sort((a, b) => Number(this.#waitsAside(a)) - Number(this.#waitsAside(b)));
    const startable = due.splice(0, this.sets.freeCount);
    for (const entry of startable) void this.#run(entry);
    // A trial of a fault that has stopped gives its set back at once.
    if (startable.length > 0) this.#dispatchSoon();
    else if (due.length > this.sets.openingCount) void this.#openSet();
  }

  /** The waiting trials that the limits allow to start now. */
  #dueEntries(): Entry<Slot>[] {
    this.#waiting.sort(
      (a, b) =>
        Number(a.isPair ?? false) - Number(b.isPair ?? false) ||
        (a.stage ?? 0) - (b.stage ?? 0) ||
        this.#turnOf(a) - this.#turnOf(b) ||
        a.rank - b.rank,
    );
    const due: Entry<Slot>[] = [];
    let isAloneDue = false;
    for (const entry of this.#waiting) {
      const others = [...this.#running, ...due];
      if (others.some(({ alone }) => alone)) break;
      if (entry.waits === 'delay' && this.#followsOthers(entry)) continue;
      if (entry.alone === true && others.length + this.sets.openingCount > 0) {
        // The others go on until the waiting trials have ended, because those may last for minutes.
        if (!others.some((one) => this.#waitsAside(one))) break;
        isAloneDue = true;
      } else if (!(isAloneDue && this.#waitsAside(entry)) && this.#fits(entry, others))
        due.push(entry);
    }
    return due;
  }

  /** A delay needs no place among the active trials, so the order of the queue alone would not hold it back. */
  #followsOthers({ stage = 0 }: Ticket): boolean {
    return [...this.#running, ...this.#waiting].some(
      (one) => (one.stage ?? 0) < stage && one.isPair !== true && one.waits === undefined,
    );
  }

  #fits(entry: Entry<Slot>, others: readonly Entry<Slot>[]): boolean {
    const { waits } = entry;
    const [before, after] = [this.#activeCount(others), this.#activeCount([...others, entry])];
    if (after > before && after > this.#limits.active) return false;
    if (waits === undefined || !this.#waitsAside(entry)) return true;
    return others.filter((one) => one.waits === waits).length < this.#limits[waits];
  }

  /** One real pause may always be active in addition, so that the waits overlap the other trials. */
  #activeCount(entries: readonly Entry<Slot>[]): number {
    const aside = entries.filter((one) => this.#waitsAside(one));
    const pauses = aside.filter(({ waits, isPaused }) => waits === 'pause' && !isPaused);
    return entries.length - aside.length + Math.max(0, pauses.length - 1);
  }

  #waitsAside({ waits }: Ticket): boolean {
    return waits !== undefined && this.#limits[waits] > 0;
  }

  #turnOf({ fault, rank }: Ticket): number {
    if (rank < 0) return -1;
    const { ms = 0, trials = 0 } = this.#used.get(fault) ?? {};
    const turns = this.#takesTurns ? Math.floor(Math.min(ms / turnMs, trials / turnTrials)) : 0;
    return turns * this.#faults.length + this.#faults.indexOf(fault);
  }

  /** A set that does not start fails the trials that are waiting. */
  async #openSet(): Promise<void> {
    const opening = this.sets.openAnother();
    if (opening === undefined) return;
    this.#dispatchSoon();
    await opening.catch((error: unknown) => {
      this.fail(error);
    });
    this.#dispatchSoon();
  }

  async #run(entry: Entry<Slot>): Promise<void> {
    const use = { fault: entry.fault, waitsAside: this.#waitsAside(entry) };
    const set = this.sets.take(use);
    if (set === undefined) return;
    this.#waiting.splice(this.#waiting.indexOf(entry), 1);
    const startedMs = performance.now();
    const kind = kindOf(entry);
    const active = Number(!(use.waitsAside && entry.waits === 'delay'));
    this.#times.note(kind, { running: 1, active });
    this.#running.add(entry);
    if (this.#running.size > 1) for (const one of this.#running) one.hadCompany = true;
    await entry.run(set).catch((error: unknown) => {
      entry.cancel(error);
      this.fail(error);
    });
    this.#running.delete(entry);
    this.#times.note(kind, { running: -1, active: -active });
    this.sets.giveBack(set, use);
    const { ms = 0, trials = 0 } = this.#used.get(entry.fault) ?? {};
    this.#used.set(entry.fault, { ms: ms + performance.now() - startedMs, trials: trials + 1 });
    this.#dispatchSoon();
  }

  async #pause(entry: Entry<Slot>, wait: Promise<void>): Promise<void> {
    const kind = kindOf(entry);
    entry.isPaused = true;
    this.#times.note(kind, { running: 0, active: -1 });
    this.#dispatchSoon();
    await wait.finally(() => {
      entry.isPaused = false;
      this.#times.note(kind, { running: 0, active: 1 });
    });
  }
}
