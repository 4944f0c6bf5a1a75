/** Selects the locks of a listing that need attention, and the most suspicious others. The rest are only counted. */
import {
  causeOf,
  needsAttention,
  rankOf,
  waiterCount,
  withNotes,
} from '../../locks/model/diagnosis.ts';
import { isOtherRecord, type LockNote, type LockSnapshot } from '../../locks/model/lock.ts';
import {
  maxObservedHoldMs,
  undecidedReasons,
  type ExplainedCounts,
  type StuckSummary,
  type Undecided,
  type UndecidedCode,
} from '../reports/stuck.ts';
import type { Backend } from '../../locks/backend.ts';
import { hasObservableLease, Observer, type Subject } from './observe.ts';
import { findWaitCycles } from './wait-cycles.ts';
import { suspicionOf } from './suspicion.ts';
import { timesOf } from '../../locks/model/times.ts';
import { looksOld } from './verdict.ts';
import { isUntimed, observeHolds, withStoredExcess, type HoldLimit } from './max-hold.ts';
import { observeWaiters, periodMsOf, type ObserveOption } from '../release/waiters.ts';
import { isWanted, mayHideWaiters } from '../../locks/model/demand.ts';
import type { Waiters } from '../../locks/model/holder.ts';
import { lookAgain } from './second-look.ts';
import { countExplained } from './explanation.ts';
import { addJobs, noteJobs } from './jobs.ts';
import { Shortlist } from './shortlist.ts';
import { isJobLive } from '../../locks/model/job.ts';
import { sleep } from '../../base/domain/waiting.ts';
import { groupBy } from '../../base/domain/group-by.ts';
import type { Sightings } from '../sightings/sightings.ts';

/** Each observed lock is polled, so this bounds the requests in flight. */
const maxObserved = 100;
const maxReread = 1000;
/** A waiter makes a lock look young, so many more locks are searched for waiters than observed. */
const maxSpare = 10_000;
const maxNotable = 2000;
const maxNamed = 5;

export interface TriageOptions {
  readonly maxHoldMs?: number | undefined;
  readonly areLocksNamed?: boolean;
  readonly sightings?: Sightings | undefined;
  /** The caller prints only the first rows, so that some locks with a symptom may be only counted. */
  readonly mayDropSymptoms?: boolean;
}

interface TriageResult {
  readonly subjects: readonly Subject[];
  /** Further locks that are sought or have a symptom, too many to observe. */
  readonly unranked: readonly Subject[];
  readonly summary: Omit<StuckSummary, 'confirmed' | 'proven'>;
}

export class Triage {
  readonly #observe: ObserveOption;
  readonly #limit: HoldLimit;
  readonly #sightings: Sightings | undefined;
  #subjects: Subject[] = [];
  readonly #undecided = new Map<UndecidedCode, Undecided>();
  #checked = 0;
  /** The locks that `--max-hold` applies to, but cannot be compared with. */
  #untimed = 0;
  readonly #explained: ExplainedCounts = {};
  /** The locks that have a symptom or waiters. */
  readonly #notable = new Shortlist(maxNotable, urgencyOf, (subject) => {
    subject.undecided = 'too-many';
    // A client that polls a lock makes it look the youngest of all, so some room is kept for those.
    if (subject.lock.bounds?.held === undefined || this.#spare.length < maxSpare / 2)
      this.#setAside(subject);
    else this.#countUnobserved(subject);
  });
  readonly #keepsSymptoms: boolean;
  readonly #unranked: Subject[] = [];
  /** The most suspicious of the others. */
  readonly #quiet = new Shortlist(maxObserved, suspicionOf, (subject) => {
    this.#setAside(subject);
  });
  /** Less suspicious locks, which are ranked only if they turn out to have waiters or to lack their job. */
  readonly #spare: Subject[] = [];

  constructor(observe: ObserveOption, options: TriageOptions = {}) {
    this.#sightings = options.sightings;
    const { maxHoldMs = Infinity, areLocksNamed = false } = options;
    this.#limit = { maxHoldMs, areLocksNamed };
    this.#observe = observe;
    this.#keepsSymptoms = options.mayDropSymptoms !== true;
  }

  /** @param listed a result of `diagnose` */
  add(listed: LockSnapshot, target: number, isSought = false): void {
    if (isOtherRecord(listed)) return;
    // What an earlier command saw can rank a lock, but does not make it stuck.
    const checked = withStoredExcess(listed, this.#limit);
    const lock = this.#sightings?.listed(checked) ?? checked;
    this.#checked += 1;
    if (this.#limit.maxHoldMs < Infinity && !this.#canTimeHolds && isUntimed(lock))
      this.#untimed += 1;
    const subject = {
      lock,
      target,
      readAtMs: performance.now(),
      isOld: looksOld(lock),
      isSought,
      undecided: this.#initialDoubt(lock),
    };
    if (needsAttention(lock) || isWanted(lock)) this.#notable.add(subject);
    else if (lock.state !== 'free') this.#quiet.add(subject);
  }

  #setAside(subject: Subject): void {
    if (this.#spare.length < maxSpare) this.#spare.push(subject);
    else this.#countUnobserved(subject);
  }

  #countUnobserved(subject: Subject): void {
    const { lock, undecided } = subject;
    const isKept = this.#keepsSymptoms && (needsAttention(lock) || subject.isSought === true);
    if (isKept) this.#unranked.push(subject);
    else countExplained(this.#explained, subject);
    if (isKept && needsAttention(lock)) return;
    const isObservable = hasObservableLease(lock, this.#observe) || this.#needsTiming(lock);
    this.#count(lock, isObservable ? 'too-many' : undecided);
  }

  /**
   * Observes the locks, and returns those that are still held, with the worst symptoms first.
   * @param markers other records, which are only searched for waiters
   */
  async finish(
    backends: readonly (Backend | undefined)[],
    markers: readonly Subject[],
    signal: AbortSignal,
  ): Promise<TriageResult> {
    this.#subjects = [...this.#notable.take(), ...this.#quiet.take()];
    for (const [subject] of inCycles(this.#subjects)) subject.isInCycle = true;
    const sampledMs = await this.#watch(backends, markers, signal);
    const waitedMs = await this.#lookAgain(backends, sampledMs, signal);
    const observedMs = sampledMs + waitedMs + (await this.#timeHolds(backends, signal));
    noteJobs(this.#subjects);
    // A listing is not atomic. A cycle counts only if none of its locks has changed hands since.
    const ended = this.#subjects.filter(({ hasMoved, seemsMoved }) => hasMoved ?? seemsMoved);
    for (const [subject, note] of inCycles(
      this.#subjects.filter((one) => one.isInCycle === true),
      ended,
    ))
      subject.lock = withNotes(subject.lock, [note]);
    const ranked: { subject: Subject; rank: number; waiters: number }[] = [];
    for (const subject of this.#subjects) {
      const { lock } = subject;
      if (subject.isGone === true) {
        this.#explained.ended = (this.#explained.ended ?? 0) + 1;
        continue;
      }
      ranked.push({ subject, rank: rankOf(causeOf(lock).code), waiters: waiterCount(lock) });
      if (!needsAttention(lock)) this.#count(lock, subject.undecided);
    }
    ranked.sort(
      (a, b) =>
        a.rank - b.rank ||
        b.waiters - a.waiters ||
        (a.subject.lock.ref.name < b.subject.lock.ref.name ? -1 : 1),
    );
    return {
      subjects: ranked.map(({ subject }) => subject),
      unranked: this.#unranked,
      summary: {
        checked: this.#checked,
        observedMs,
        undecided: [...this.#undecided.values()],
        explained: this.#explained,
        ...(this.#untimed > 0 && { untimed: this.#untimed }),
      },
    };
  }

  /**
   * Watches the leases and the waiters during the same period.
   * @returns its duration
   */
  async #watch(
    backends: readonly (Backend | undefined)[],
    markers: readonly Subject[],
    signal: AbortSignal,
  ): Promise<number> {
    const observer = new Observer(backends, this.#observe, signal);
    const selected = this.#select();
    await observer.inspect(selected);
    const startedMs = performance.now();
    const held = [...this.#subjects, ...markers, ...this.#spare].filter((one) => !one.hasMoved);
    const locks = held.filter(({ marker }) => marker === undefined);
    const [[found, sampledMs, endedMs]] = await Promise.all([
      Promise.all([
        waitersOfEach(held, backends, this.#observe, signal),
        observer.watch(selected),
      ]).then((results) => [...results, performance.now()] as const),
      addJobs(locks, backends, signal, this.#observe === 'off' ? { maxWaitMs: 0 } : {}),
    ]);
    for (const [subject, waiters] of found)
      if (subject.rise === undefined && mayHideWaiters(subject.lock))
        subject.lock = { ...subject.lock, waiters };
    for (const subject of this.#spare.splice(0)) {
      const lacksJob = subject.job !== undefined && !isJobLive(subject.job);
      if (lacksJob || isWanted(subject.lock)) this.#subjects.push(subject);
      else this.#countUnobserved(subject);
    }
    const hasWatched = this.#observe !== 'off' && found.length > 0;
    return hasWatched ? Math.round(endedMs - startedMs) : sampledMs;
  }

  /**
   * Tells healthy locks from their twins, so it does not wait if there is nothing to order.
   * @returns how long it waited for the end of the period
   */
  async #lookAgain(
    backends: readonly (Backend | undefined)[],
    sampledMs: number,
    signal: AbortSignal,
  ): Promise<number> {
    const unpolled = this.#subjects
      .filter(({ detail, hasMoved }) => detail === undefined && hasMoved !== true)
      .filter(({ target }) => typeof backends[target]?.follow === 'function')
      .slice(0, maxReread);
    const isNeeded = this.#subjects.length > 1 || sampledMs > 0;
    if (this.#observe === 'off' || !isNeeded || unpolled.length === 0) return 0;
    const waitMs = Math.max(0, periodMsOf(this.#observe) - sampledMs);
    await sleep(waitMs, signal);
    for (const [target, own] of groupBy(unpolled, (one) => one.target)) {
      const backend = backends[target];
      if (backend !== undefined) await lookAgain(own, backend, signal);
    }
    return waitMs;
  }

  get #canTimeHolds(): boolean {
    return this.#observe !== 'off' && this.#limit.maxHoldMs <= maxObservedHoldMs;
  }

  #needsTiming(lock: LockSnapshot): boolean {
    return this.#canTimeHolds && isUntimed(lock);
  }

  /** @returns the duration of the observation */
  async #timeHolds(
    backends: readonly (Backend | undefined)[],
    signal: AbortSignal,
  ): Promise<number> {
    const wanted = this.#subjects
      .filter(({ lock, hasMoved }) => hasMoved !== true && this.#needsTiming(lock))
      .sort((a, b) => Number(needsAttention(b.lock)) - Number(needsAttention(a.lock)));
    if (wanted.length === 0) return 0;
    for (const subject of wanted.splice(maxObserved)) subject.undecided = 'too-many';
    const startedMs = performance.now();
    await Promise.all(
      backends.map(async (backend, target) => {
        const own = wanted.filter((one) => one.target === target);
        if (backend !== undefined) await observeHolds(own, backend, this.#limit, signal);
      }),
    );
    return Math.round(performance.now() - startedMs);
  }

  /** Cycles first, then the longest queues. */
  #select(): readonly Subject[] {
    if (this.#observe === 'off') return [];
    const priority = ({ isInCycle, lock }: Subject): number =>
      isInCycle === true ? Number.MAX_SAFE_INTEGER : waiterCount(lock);
    const wanted = this.#subjects
      .filter(
        ({ lock, isOld }) =>
          isOld === true || waiterCount(lock) > 0 || hasObservableLease(lock, this.#observe),
      )
      .sort((a, b) => priority(b) - priority(a));
    for (const subject of wanted.slice(maxObserved)) subject.undecided = 'too-many';
    return wanted.slice(0, maxObserved);
  }

  #initialDoubt(lock: LockSnapshot): UndecidedCode | undefined {
    if (lock.state === 'free') return undefined;
    if (lock.lease.kind === 'session') return 'open-session';
    return this.#observe === 'off' || hasObservableLease(lock, this.#observe)
      ? 'not-observed'
      : 'long-lease';
  }

  #count({ ref }: LockSnapshot, code: UndecidedCode | undefined): void {
    if (code === undefined) return;
    const group = this.#undecided.get(code) ?? {
      code,
      reason: undecidedReasons[code],
      count: 0,
      names: [],
    };
    this.#undecided.set(code, group);
    group.count += 1;
    if (group.names.length < maxNamed) group.names.push(ref.name);
  }
}

/** Cheaper than the ranking: waiters first, then the worst symptom, then the oldest. */
function urgencyOf({ lock }: Subject): number {
  const { minMs = 0, likelyMs = minMs } = timesOf(lock).held ?? {};
  const urgency = 1000 * Number(isWanted(lock)) - rankOf(causeOf(lock).code);
  // The turns of owners must not outweigh a symptom.
  return 100 * urgency + 2 * Math.log10(1 + likelyMs / 1000);
}

/** @returns the waiters of the subjects on those targets that need a search for them */
async function waitersOfEach(
  subjects: readonly Subject[],
  backends: readonly (Backend | undefined)[],
  observe: ObserveOption,
  signal: AbortSignal,
): Promise<readonly (readonly [Subject, Waiters])[]> {
  const targets = [...groupBy(subjects, (one) => one.target)].map(async ([target, own]) => {
    const backend = backends[target];
    if (backend?.findWaiters === undefined) return [];
    const locks = own.map(({ lock }) => lock);
    const found = await observeWaiters(backend, locks, observe, signal);
    return own.map((one, at) => [one, found[at] ?? one.lock.waiters] as const);
  });
  return (await Promise.all(targets)).flat();
}

/** Session IDs are comparable only within one target. */
function* inCycles(
  subjects: readonly Subject[],
  ended: readonly Subject[] = [],
): Generator<readonly [Subject, LockNote]> {
  for (const target of new Set(subjects.map((one) => one.target))) {
    const own = subjects.filter((one) => one.target === target);
    const notes = findWaitCycles(
      own.map(({ detail, lock }) => detail ?? lock),
      ended.filter((one) => one.target === target).map(({ lock }) => lock),
    );
    for (const subject of own) {
      const note = notes.get(subject.lock.ref.name);
      if (note !== undefined) yield [subject, note];
    }
  }
}
