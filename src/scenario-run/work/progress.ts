/** Reports how far a long list of orders has come, and measures how long the rest will take. */
import { amount, countWord } from '../../domain/amount.ts';
import { formatDuration } from '../../domain/duration.ts';

const noteEveryMs = 15_000;

export function* withProgress<Order>(
  orders: readonly Order[],
  onNote: (note: string) => void,
): Generator<Order> {
  let noted = { done: 0, atMs: performance.now() };
  for (const [done, order] of orders.entries()) {
    const tookMs = performance.now() - noted.atMs;
    if (tookMs > noteEveryMs && done > noted.done) {
      const leftSeconds = Math.ceil(((orders.length - done) * tookMs) / (done - noted.done) / 1000);
      // More and more of the later orders are equivalent to an earlier one.
      onNote(
        `${countWord(done)} of ${amount(orders.length, 'order')} done, up to ${formatDuration(leftSeconds * 1000)} left`,
      );
      noted = { done, atMs: performance.now() };
    }
    yield order;
  }
}
