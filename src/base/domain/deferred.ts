/** Promises that are settled from outside, or awaited for a limited time. */
import pTimeout from 'p-timeout';

export interface Deferred<T> {
  readonly promise: Promise<T>;
  readonly resolve: (value: T) => void;
}

/** `Promise.withResolvers`, which Node 20 lacks. */
export function deferred<T>(): Deferred<T> {
  let resolve: (value: T) => void = () => undefined;
  const promise = new Promise<T>((settle) => (resolve = settle));
  return { promise, resolve };
}

/** Resolves with the value, or undefined after `timeoutMs`. */
export function within<T>(promise: Promise<T>, timeoutMs: number): Promise<T | undefined> {
  return pTimeout(promise, { milliseconds: Math.max(1, timeoutMs), message: false });
}

/** Like `Promise.all`, but waits for every promise to settle, so that no work overlaps the undo. */
export async function allEnded<T extends readonly unknown[]>(promises: {
  readonly [Key in keyof T]: Promise<T[Key]>;
}): Promise<T> {
  await Promise.allSettled(promises);
  return Promise.all(promises);
}
