/** Assigns waiting trials to free slots, of which there is one for each testbed. */
import type { AppFaultName } from '../../chaos/model/app-faults.ts';

export interface Ticket {
  readonly fault: AppFaultName;
  /** Among the trials of a fault, the lowest runs first. A negative one goes before any other fault. */
  readonly rank: number;
  /** A trial of a lower stage runs first, whatever its fault. Default: 0. */
  readonly stage?: number;
  /** It waits until no fault has a single trial left. */
  readonly isPair?: boolean;
  /** Nothing else may run meanwhile. */
  readonly alone?: boolean;
  /** It mostly waits, so it takes the spare slot if there is one. Only one ticket may have this. */
  readonly isIdle?: boolean;
}

interface Entry<Slot> extends Ticket {
  readonly run: (slot: Slot) => Promise<void>;
  readonly cancel: (error: unknown) => void;
  /** Another trial has run at the same time. */
  hadCompany: boolean;
}

/** A turn lasts at least this long and this many trials, whose first may have to start the program. */
const turnMs = 60_000;
const turnTrials = 3;

export class TrialQueue<Slot> {
  /** Opens a slot that has no processor core of its own. */
  openSpare: (() => Promise<Slot>) | undefined;
  readonly #faults: readonly AppFaultName[];
  readonly #free: Slot[] = [];
  readonly #waiting: Entry<Slot>[] = [];
  readonly #running = new Set<Entry<Slot>>();
  readonly #takesTurns: boolean;
  readonly #used = new Map<AppFaultName, { readonly ms: number; readonly trials: number }>();
  readonly #failure = new AbortController();

  /** @param takesTurns the faults take turns, so that one with many trials hides no other */
  constructor(faults: readonly AppFaultName[], takesTurns = false) {
    this.#takesTurns = takesTurns;
    this.#faults = faults;
  }

  add(slot: Slot): void {
    this.#free.push(slot);
    this.#dispatchSoon();
  }

  /** Once any `work` has failed, nothing more starts, and everything that waits rejects with its error. */
  submit<T>(
    ticket: Ticket,
    work: (slot: Slot, hadCompany: () => boolean) => Promise<T>,
  ): Promise<T> {
    return new Promise((resolve, reject) => {
      const entry: Entry<Slot> = {
        ...ticket,
        run: (slot) => work(slot, () => entry.hadCompany).then(resolve),
        cancel: reject,
        hadCompany: false,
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
    if (this.#free.length === 0) return;
    this.#waiting.sort(
      (a, b) =>
        Number(a.isPair ?? false) - Number(b.isPair ?? false) ||
        (a.stage ?? 0) - (b.stage ?? 0) ||
        this.#turnOf(a) - this.#turnOf(b) ||
        a.rank - b.rank,
    );
    for (const entry of [...this.#waiting]) {
      const running = [...this.#running];
      const mustWait = running.length > 0 && [entry, ...running].some(({ alone }) => alone);
      // The others go on until the idle trial ends, because it may last for a minute.
      if (mustWait && running.some(({ isIdle }) => isIdle)) continue;
      if (mustWait || !this.#start(entry)) return;
      this.#waiting.splice(this.#waiting.indexOf(entry), 1);
    }
  }

  /** @returns false if no slot is free */
  #start(entry: Entry<Slot>): boolean {
    const { openSpare } = this;
    if (entry.isIdle === true && openSpare !== undefined) {
      void this.#run(entry, async () => entry.run(await openSpare()));
      return true;
    }
    const slot = this.#free.pop();
    if (slot === undefined) return false;
    void this.#run(entry, () => entry.run(slot)).then(() => this.#free.push(slot));
    return true;
  }

  #turnOf({ fault, rank }: Ticket): number {
    if (rank < 0) return -1;
    const { ms = 0, trials = 0 } = this.#used.get(fault) ?? {};
    const turns = this.#takesTurns ? Math.floor(Math.min(ms / turnMs, trials / turnTrials)) : 0;
    return turns * this.#faults.length + this.#faults.indexOf(fault);
  }

  async #run(entry: Entry<Slot>, work: () => Promise<void>): Promise<void> {
    const startedMs = performance.now();
    this.#running.add(entry);
    if (this.#running.size > 1) for (const one of this.#running) one.hadCompany = true;
    await work().catch((error: unknown) => {
      entry.cancel(error);
      this.fail(error);
    });
    this.#running.delete(entry);
    const { ms = 0, trials = 0 } = this.#used.get(entry.fault) ?? {};
    this.#used.set(entry.fault, { ms: ms + performance.now() - startedMs, trials: trials + 1 });
    this.#dispatchSoon();
  }
}
