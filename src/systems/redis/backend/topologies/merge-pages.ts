/** Merges several page streams in arrival order. */

/**
 * Prefetches at most one page per stream. A failed stream is reported to `onFailure`, and the
 * others continue unless it throws.
 */
export async function* mergePages<T>(
  streams: readonly AsyncGenerator<T>[],
  onFailure: (error: unknown, stream: number) => void,
): AsyncGenerator<T> {
  const pending = new Map<number, Promise<Step<T>>>();
  const request = (index: number): void => {
    const stream = streams[index];
    if (stream !== undefined) pending.set(index, step(stream, index));
  };
  for (const index of streams.keys()) request(index);
  try {
    while (pending.size > 0) {
      const next = await Promise.race(pending.values());
      pending.delete(next.index);
      if (next.kind === 'failed') onFailure(next.error, next.index);
      if (next.kind !== 'page') continue;
      request(next.index);
      yield next.page;
    }
  } finally {
    await Promise.allSettled(streams.map((stream) => stream.return(undefined)));
  }
}

type Step<T> = { readonly index: number } & (
  | { readonly kind: 'page'; readonly page: T }
  | { readonly kind: 'end' }
  | { readonly kind: 'failed'; readonly error: unknown }
);

async function step<T>(stream: AsyncGenerator<T>, index: number): Promise<Step<T>> {
  try {
    const next = await stream.next();
    return next.done === true ? { index, kind: 'end' } : { index, kind: 'page', page: next.value };
  } catch (error) {
    return { index, kind: 'failed', error };
  }
}
