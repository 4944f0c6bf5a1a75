/** Stream helpers that prefetch and flatten the pages of a listing. */

/**
 * Yields the items of each page, fetching pages on demand. Avoids an async generator, whose several
 * promises per item are measurable at a million items.
 */
export function flatten<T>(pages: AsyncGenerator<readonly T[]>): AsyncIterable<T> {
  return { [Symbol.asyncIterator]: () => iterate(pages) };
}

function iterate<T>(pages: AsyncGenerator<readonly T[]>): AsyncIterator<T> {
  let page: readonly T[] = [];
  let at = 0;
  const turn = async (): Promise<IteratorResult<T>> => {
    for (;;) {
      const next = await pages.next();
      if (next.done === true) return { done: true, value: undefined };
      page = next.value;
      at = 0;
      const first = page[at++];
      if (first !== undefined) return { done: false, value: first };
    }
  };
  return {
    next() {
      const value = page[at++];
      return value === undefined ? turn() : Promise.resolve({ done: false, value });
    },
    async return() {
      await pages.return(undefined);
      page = [];
      return { done: true, value: undefined };
    },
  };
}

/** Prefetches the next item while the caller processes the current one. */
export async function* ahead<T>(items: AsyncGenerator<T>): AsyncGenerator<T> {
  let next = items.next();
  try {
    for (;;) {
      const item = await next;
      if (item.done === true) return;
      next = items.next();
      yield item.value;
    }
  } finally {
    // The caller stopped early or failed, so discard the pending item.
    next.catch(() => undefined);
    items.return(undefined).catch(() => undefined);
  }
}
