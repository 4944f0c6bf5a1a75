/** What the observers of all systems share. */
import { InternalError, TargetError } from '../../base/domain/errors.ts';
import type { LockObserver, LockProtocol, ProtocolContext } from './protocol.ts';

export function observationFailed(
  message: string,
  hint = 'check that the lock service is running and reachable, then repeat the run',
): TargetError {
  return new TargetError(message, { code: 'observation-failed', hint, definite: true });
}

const minPrefixLength = 8;

/** @throws {InternalError} if the prefix is so short that it may cover the records of others */
export function requireRunPrefix(prefix: string): void {
  if (prefix.length >= minPrefixLength) return;
  throw new InternalError(`refusing to clean up under the short prefix "${prefix}"`, {
    code: 'short-prefix',
  });
}

/** Opens an observer for the duration of `work`. */
export async function withObserver<T>(
  protocol: LockProtocol,
  options: Omit<ProtocolContext, 'mutation'>,
  work: (observer: LockObserver) => Promise<T>,
): Promise<T> {
  const observer = await protocol.observe(options);
  try {
    return await work(observer);
  } finally {
    await observer.close();
  }
}
