/** In a sorted set, the score of a holder can be the end of its lease. The TTL then only cleans up. */

/** The error of a time that is rounded to seconds. */
const roundingMs = 500;

export class ScoredDeadlines {
  /** By record and member. Once a deadline has passed, it looks like any other time. */
  readonly #unitsMs = new Map<string, number>();

  /** @returns undefined unless the member's score was seen to be a future time before the end of its key */
  deadlineMs(record: string, member: string, score: number, ttlMs: number): number | undefined {
    const seenMs = [1000, 1, 0.001].find((unitMs) => {
      const leftMs = score * unitMs - Date.now();
      return leftMs > roundingMs && leftMs < ttlMs - roundingMs;
    });
    if (seenMs !== undefined) this.#unitsMs.set(`${record} ${member}`, seenMs);
    const unitMs = this.#unitsMs.get(`${record} ${member}`);
    return unitMs && score * unitMs;
  }

  /** The score that gives the member this deadline, if it has one. */
  scoreAt(record: string, member: string, deadlineMs: number): number | undefined {
    const unitMs = this.#unitsMs.get(`${record} ${member}`);
    return unitMs && Math.ceil(deadlineMs / unitMs);
  }
}
