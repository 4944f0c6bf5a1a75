/** Counters of one listing over all its targets, and the summary made of them. */
import type { ListTally, Perhaps } from '../../../locks/backend.ts';
import { isOtherRecord, type LockSnapshot } from '../../../domain/lock/lock.ts';
import type { ListSummary } from '../../../reports/locks/list.ts';
import { needsAttention } from '../../../domain/lock/diagnosis.ts';
import type { StuckSummary } from '../../../reports/locks/stuck.ts';

export class Totals {
  readonly #startedMs = performance.now();
  readonly #limit: number;
  readonly #all: boolean;
  readonly #targets: number;
  readonly #holes: string[] = [];
  readonly #hints = new Set<string>();
  #stuck: Pick<ListSummary, 'stuck' | 'cures'> = {};
  #listed = 0;
  #locks = 0;
  #needAttention = 0;
  #read = 0;
  #others = 0;
  #hidden = 0;
  #perhaps: Perhaps = { count: 0, names: [] };
  #limited = false;
  #missed = 0;
  #below: string | undefined;
  #wider: string | undefined;

  /** @param targets how many are asked */
  constructor(options: { readonly limit?: number; readonly all?: boolean }, targets = 1) {
    this.#targets = targets;
    this.#limit = options.limit ?? Infinity;
    this.#all = options.all ?? false;
  }

  /** Asked with one more lock at hand: true means that it must be left out. */
  full(): boolean {
    this.#limited = this.#listed >= this.#limit;
    return this.#limited;
  }

  /** With `--all` some are no locks: they are listed, and call for nobody. */
  count(lock: LockSnapshot): void {
    this.#listed += 1;
    if (isOtherRecord(lock)) {
      this.#others += 1;
      return;
    }
    this.#locks += 1;
    if (needsAttention(lock)) this.#needAttention += 1;
  }

  setStuck(stuck: StuckSummary, cures: readonly string[]): void {
    this.#stuck = { stuck, cures };
  }

  add(tally: Readonly<Omit<ListTally, 'holes'>> & { readonly holes: readonly string[] }): void {
    this.#read += tally.read;
    // With `--all` they were listed, and counted there.
    if (!this.#all) {
      this.#others += tally.others;
      const { count = 0, names = [] } = tally.perhaps ?? {};
      const known = this.#perhaps;
      this.#perhaps = { count: known.count + count, names: [...known.names, ...names] };
    }
    this.#hidden += tally.hidden;
    this.#holes.push(...tally.holes, ...(tally.outOfReach ?? []));
    for (const hint of tally.hints ?? []) this.#hints.add(hint);
    const [alike] = tally.alike ?? [];
    if (alike !== undefined && !this.#all) {
      this.#hints.add(
        `${alike} is named like a lock, but its format is not recognized; describe it with --conventions FILE (docs/conventions.md)`,
      );
    }
  }

  /** The name that was typed is no lock's: what follows matches this pattern. */
  listBelow(pattern: string): void {
    this.#below = pattern;
  }

  /** Nothing has the name that was typed: what may find more, as the words behind `fencepost ls`. */
  suggest(wider: string | undefined): void {
    this.#wider = wider;
  }

  /** A target that failed, whatever of it was listed before. */
  miss(target: string): void {
    this.#missed += 1;
    this.#holes.push(missed(target));
  }

  summary(): ListSummary {
    return {
      locks: this.#locks,
      needAttention: this.#needAttention,
      read: this.#read,
      others: this.#others,
      perhaps: this.#perhaps,
      hidden: this.#hidden,
      holes: [...new Set(this.#holes)],
      hints: this.#listed === 0 || this.#targets > 1 ? [...this.#hints] : [],
      elapsedMs: performance.now() - this.#startedMs,
      limited: this.#limited,
      unread: this.#read === 0 && this.#missed === this.#targets,
      below: this.#locks > 0 ? this.#below : undefined,
      wider: this.#listed === 0 ? this.#wider : undefined,
      all: this.#all,
      ...this.#stuck,
    };
  }
}

/** What a listing lacks when one of its targets failed. */
export function missed(target: string): string {
  return `reading ${target} failed, so some or all of its locks are missing`;
}
