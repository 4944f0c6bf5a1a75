/**
 * Splits a long range into steps. For each page, etcd scans the index of the whole requested range,
 * so plain paging over n keys costs n² / page size. Each step therefore requests one prefix, which
 * grows if it has too many keys and shrinks if it has few.
 */
import { prefixRange, type KeyRange } from '../client/key-range.ts';

/** A summary of the page returned for a step. */
export interface StepAnswer {
  readonly first: Uint8Array | undefined;
  readonly last: Uint8Array | undefined;
  readonly returned: number;
  /** Whether the step has more keys than were returned. */
  readonly more: boolean;
  /** Keys in the whole step. */
  readonly count: number;
}

/** A step with more than this many pages is split. */
const longestStepPages = 4;

export class RangeSteps {
  readonly #end: Uint8Array | undefined;
  #from: Uint8Array;
  /** Length in bytes of the step's prefix of `from`. 0 selects the rest of the range. */
  #depth = 0;

  constructor({ from, end }: KeyRange) {
    this.#from = from;
    this.#end = end;
  }

  /** The range to request now. */
  step(): KeyRange {
    return { from: this.#from, end: this.#bound() ?? this.#end };
  }

  /**
   * Advances past a page of at most `limit` keys.
   * @returns whether any of the range remains
   */
  took(page: StepAnswer, limit: number): boolean {
    if (page.more && page.last !== undefined) {
      this.#from = Uint8Array.from([...page.last, 0]);
      if (page.count > longestStepPages * limit) this.#cut(page.first ?? page.last, page.last);
      return true;
    }
    const bound = this.#bound();
    if (bound === undefined) return false;
    this.#from = bound;
    this.#depth = bound.length;
    if (page.returned * longestStepPages < limit) this.#depth -= 1;
    return true;
  }

  #cut(first: Uint8Array, last: Uint8Array): void {
    this.#depth = Math.min(Math.max(this.#depth + 1, sharedBytes(first, last)), last.length);
  }

  /** The end of the step, if it is before the end of the range. */
  #bound(): Uint8Array | undefined {
    if (this.#end === undefined || this.#depth === 0) return undefined;
    const { end } = prefixRange(this.#from.subarray(0, this.#depth));
    if (end === undefined || isOpen(end)) return undefined;
    return isOpen(this.#end) || Buffer.compare(end, this.#end) < 0 ? end : undefined;
  }
}

/** etcd's notation for a range without an end. */
function isOpen(end: Uint8Array): boolean {
  return end.length === 1 && end[0] === 0;
}

function sharedBytes(a: Uint8Array, b: Uint8Array): number {
  const max = Math.min(a.length, b.length);
  let at = 0;
  while (at < max && a[at] === b[at]) at += 1;
  return at;
}
