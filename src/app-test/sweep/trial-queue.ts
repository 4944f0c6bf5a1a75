/** Assigns waiting trials to free slots, of which there is one for each testbed. */
import type { AppFaultName } from '../../chaos/model/app-faults.ts';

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
   * It mostly waits, so it takes a spare slot if there are any.
   * - `delay`: it waits from its start. Only one ticket may have this.
   * - `pause`: it needs a processor until it calls `onPause`
   */
  readonly waits?: 'delay' | 'pause' | undefined;
}

/** Slots that have no processor core of their own. They are opened on demand. */
export interface Spares<Slot> {
  /** @returns undefined if the slot cannot be used. No further one is then opened. */
  readonly open: (index: number) => Promise<Slot | undefined>;
  /** How many of them real pauses may use. */
  readonly forPauses: number;
}

/** What a running trial can learn from the queue, and report to it. */
export interface Turn {
  /** Whether another trial has run at the same time. */
  readonly hadCompany: () => boolean;
  readonly onPause: () => void;
}

interface Entry<Slot> extends Ticket {
  readonly run: (slot: Slot) => Promise<void>;
  readonly cancel: (error: unknown) => void;
  /** Another trial has run at the same time. */
  hadCompany: boolean;
  hasPaused: boolean;
  startedMs: number;
}

/** A turn lasts at least this long and this many trials, whose first may have to start the program. */
const turnMs = 60_000;
const turnTrials = 3;

export class TrialQueue<Slot> {
  spares: Spares<Slot> | undefined;
  readonly #freeSpares: Slot[] = [];
  #spareCount = 0;
  readonly #faults: readonly AppFaultName[];
  readonly #free: Slot[] = [];
  #slotCount = 0;
  readonly #finished = { ms: 0, trials: 0 };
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

  /** Without the spare ones. */
  get slotCount(): number {
    return this.#slotCount;
  }

  /**
   * The mean time of a trial in an ordinary slot. Those that are running count with their time so far.
   * Undefined unless every such slot is in use, and a further one could be.
   */
  get trialMs(): number | undefined {
    const running = [...this.#running].filter((one) => !this.#usesSpare(one));
    if (running.length < this.#slotCount || running.some(({ alone }) => alone)) return undefined;
    const nowMs = performance.now();
    const { ms, trials } = this.#finished;
    const totalMs = running.reduce((sum, { startedMs }) => sum + nowMs - startedMs, ms);
    return totalMs / Math.max(1, running.length, trials);
  }

  /** The slot counts at once, and runs trials as soon as it is ready. */
  async add(opening: Slot | Promise<Slot | undefined>): Promise<void> {
    this.#slotCount += 1;
    const slot = await opening;
    if (slot === undefined) {
      this.#slotCount -= 1;
      this.spares = undefined;
    } else this.#free.push(slot);
    this.#dispatchSoon();
  }

  /** Makes a spare slot an ordinary one. */
  async grow({ open }: Spares<Slot>): Promise<void> {
    const isWanted = this.#waiting.some((one) => this.#usesSpare(one));
    await this.add((isWanted ? undefined : this.#freeSpares.pop()) ?? open(this.#spareCount++));
  }

  /** Once any `work` has failed, nothing more starts, and everything that waits rejects with its error. */
  submit<T>(ticket: Ticket, work: (slot: Slot, turn: Turn) => Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const turn: Turn = {
        hadCompany: () => entry.hadCompany,
        onPause: () => {
          entry.hasPaused = true;
          this.#dispatchSoon();
        },
      };
      const entry: Entry<Slot> = {
        ...ticket,
        run: (slot) => work(slot, turn).then(resolve),
        cancel: reject,
        hadCompany: false,
        hasPaused: false,
        startedMs: 0,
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
    this.#waiting.sort(
      (a, b) =>
        Number(a.isPair ?? false) - Number(b.isPair ?? false) ||
        (a.stage ?? 0) - (b.stage ?? 0) ||
        this.#turnOf(a) - this.#turnOf(b) ||
        a.rank - b.rank,
    );
    let isAloneDue = false;
    for (const entry of [...this.#waiting]) {
      const running = [...this.#running];
      if (running.some(({ alone }) => alone)) return;
      if (entry.alone === true && running.length > 0) {
        // The others go on until the waiting trials have ended, because those may last for minutes.
        if (!running.some((one) => this.#usesSpare(one))) return;
        isAloneDue = true;
        continue;
      }
      const hasStarted = this.#usesSpare(entry)
        ? !isAloneDue && this.#startOnSpare(entry)
        : this.#start(entry);
      if (hasStarted) this.#waiting.splice(this.#waiting.indexOf(entry), 1);
    }
  }

  #usesSpare({ waits }: Ticket): boolean {
    if (this.spares === undefined) return false;
    return waits === 'delay' || (waits === 'pause' && this.spares.forPauses > 0);
  }

  /** @returns false if no slot is free */
  #start(entry: Entry<Slot>): boolean {
    const slot = this.#free.pop();
    if (slot === undefined) return false;
    void this.#run(entry, () => entry.run(slot)).then(() => this.#free.push(slot));
    return true;
  }

  /** Pauses begin one after the other, so that their starts do not disturb the trials that must keep a lease. */
  #startOnSpare(entry: Entry<Slot>): boolean {
    if (this.spares === undefined) return false;
    const { open, forPauses } = this.spares;
    const pauses = [...this.#running].filter(({ waits }) => waits === 'pause');
    const isFull = pauses.length >= forPauses || pauses.some(({ hasPaused }) => !hasPaused);
    if (entry.waits === 'pause' && isFull) return false;
    void this.#run(entry, async () => {
      const slot = this.#freeSpares.pop() ?? (await open(this.#spareCount++));
      if (slot === undefined) {
        this.spares = undefined;
        this.#waiting.push(entry);
        return;
      }
      await entry.run(slot);
      this.#freeSpares.push(slot);
    });
    return true;
  }

  #turnOf({ fault, rank }: Ticket): number {
    if (rank < 0) return -1;
    const { ms = 0, trials = 0 } = this.#used.get(fault) ?? {};
    const turns = this.#takesTurns ? Math.floor(Math.min(ms / turnMs, trials / turnTrials)) : 0;
    return turns * this.#faults.length + this.#faults.indexOf(fault);
  }

  async #run(entry: Entry<Slot>, work: () => Promise<void>): Promise<void> {
    entry.startedMs = performance.now();
    this.#running.add(entry);
    if (this.#running.size > 1) for (const one of this.#running) one.hadCompany = true;
    await work().catch((error: unknown) => {
      entry.cancel(error);
      this.fail(error);
    });
    this.#running.delete(entry);
    const tookMs = performance.now() - entry.startedMs;
    const { ms = 0, trials = 0 } = this.#used.get(entry.fault) ?? {};
    this.#used.set(entry.fault, { ms: ms + tookMs, trials: trials + 1 });
    if (!this.#usesSpare(entry)) {
      this.#finished.ms += tookMs;
      this.#finished.trials += 1;
    }
    this.#dispatchSoon();
  }
}
