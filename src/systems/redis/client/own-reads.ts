/**
 * Announces the keys that this process reads. Without CLIENT NO-TOUCH, such a read resets the idle
 * time of a key, as the attempt of a waiter does.
 */
import type { Text } from '../../../base/domain/text.ts';

export interface OwnRead {
  readonly keys: readonly Text[];
  /** Each read is announced before it is sent, and again when it has ended. */
  readonly hasEnded: boolean;
}

const listeners = new Set<(read: OwnRead) => void>();

/** @returns a function that removes the listener */
export function onOwnRead(listener: (read: OwnRead) => void): () => void {
  listeners.add(listener);
  return () => listeners.delete(listener);
}

/** For a scan, whose keys are known only afterwards. */
export function announceScanned(records: readonly { readonly key: Text }[]): void {
  for (const listener of listeners)
    listener({ keys: records.map(({ key }) => key), hasEnded: true });
}

export async function announced<T>(keys: readonly Text[], read: () => Promise<T>): Promise<T> {
  for (const listener of listeners) listener({ keys, hasEnded: false });
  try {
    return await read();
  } finally {
    for (const listener of listeners) listener({ keys, hasEnded: true });
  }
}
