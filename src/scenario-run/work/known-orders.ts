/**
 * Remembers the results of orders. Many orders are the same in effect, because a worker that is blocked
 * or rejected cannot take its turns. Which those are is observed, and not read from the statements.
 */
export class KnownOrders<Result> {
  /** By the turns so far: the workers that could go on. */
  readonly #ready = new Map<string, string>();
  /** By all turns that were taken. */
  readonly #results = new Map<string, Result>();

  noteReady(taken: string, workers: string): void {
    this.#ready.set(taken, workers);
  }

  noteResult(taken: string, result: Result): void {
    this.#results.set(taken, result);
  }

  find(turns: string): Result | undefined {
    let [taken, left] = ['', turns];
    for (;;) {
      const worker = nextWorker(left, this.#ready.get(taken) ?? '');
      if (worker === undefined) return this.#results.get(taken);
      taken += worker;
      left = left.replace(worker, '');
    }
  }
}

/** A blocked worker takes its turns as soon as it can. */
export function nextWorker(turns: string, ready: string): string | undefined {
  for (const worker of turns) if (ready.includes(worker)) return worker;
  return undefined;
}
