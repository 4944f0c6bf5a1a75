/** Reports how far a long list of orders has come, and measures how long the rest will take. */
import { amount, countWord } from '../../domain/amount.ts';
import { formatDuration } from '../../domain/duration.ts';

const noteEveryMs = 15_000;

export function* withProgress<Order>(
  orders: readonly Order[],
  onNote: (note: string) => void,
): Generator<Order> {
  const startedMs = performance.now();
  let notedMs = startedMs;
  for (const [done, order] of orders.entries()) {
    if (done > 0 && performance.now() - notedMs > noteEveryMs) {
      notedMs = performance.now();
      const leftSeconds = Math.ceil(((orders.length - done) * (notedMs - startedMs)) / done / 1000);
      onNote(
        `${countWord(done)} of ${amount(orders.length, 'order')} done, about ${formatDuration(leftSeconds * 1000)} left`,
      );
    }
    yield order;
  }
}
