/** Reports how far a long list of orders has come, and measures how long the rest will take. */
import { amount, countWord } from '../../base/domain/amount.ts';
import { formatDuration } from '../../base/domain/duration.ts';

const noteEveryMs = 15_000;

/** @param costMs the time for these orders, if none of them turns out to be equivalent to another */
export function* withProgress<Order>(
  orders: readonly Order[],
  costMs: (rest: readonly Order[]) => number,
  onNote: (note: string) => void,
): Generator<Order> {
  let notedMs = performance.now();
  for (const [done, order] of orders.entries()) {
    if (performance.now() - notedMs > noteEveryMs) {
      const left = formatDuration(Math.ceil(costMs(orders.slice(done)) / 1000) * 1000);
      onNote(
        `${countWord(done)} of ${amount(orders.length, 'ordering')} of this search done; about ${left} left`,
      );
      notedMs = performance.now();
    }
    yield order;
  }
}
