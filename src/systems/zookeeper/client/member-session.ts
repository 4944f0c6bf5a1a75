/** A short session on one chosen member. It shows who that member is. */
import { expectedError } from '../../../base/domain/errors.ts';
import { unknown, type Known } from '../../../base/domain/known.ts';
import type { Target } from '../../../base/domain/target.ts';
import { openSession, type ZooKeeperSession } from './session.ts';

const sessionTimeoutMs = 10_000;

export async function withSessionOn<T>(
  target: Target,
  index: number,
  timeoutMs: number,
  read: (session: ZooKeeperSession) => Promise<Known<T>>,
): Promise<Known<T>> {
  const member = target.endpoints[index];
  if (member === undefined) return unknown('no such member');
  let session: ZooKeeperSession | undefined;
  try {
    session = await openSession(
      { ...target, endpoints: [member] },
      { connectTimeoutMs: timeoutMs, requestTimeoutMs: timeoutMs, sessionTimeoutMs },
    );
    return await read(session);
  } catch (error) {
    return unknown(expectedError(error).message);
  } finally {
    await session?.close();
  }
}
