/** Compare-and-delete in one command: DELEX on Redis 8.4 and later, DELIFEQ on Valkey 9. */
import { randomUUID } from 'node:crypto';
import type { Command, RequestOptions, Sender } from '../../client/connection.ts';
import { isCommandUnavailable } from '../../client/support.ts';
import type { RedisGrant, RedisRelease } from '../../conventions/types.ts';
import { writtenKeys } from '../release/written-keys.ts';

/** Whether a release without a hold does nothing but delete one string. */
export function isPlainDelete({ key, type }: RedisGrant, release: RedisRelease): boolean {
  return (
    type === 'string' &&
    release.publish.length === 0 &&
    writtenKeys(key, release).every((one) => one === key)
  );
}

/** Returns the number of deleted keys, an error reply, or undefined if neither command is available. */
export async function deleteIfEqual(
  sender: Sender,
  key: Buffer,
  value: Buffer,
  how: RequestOptions,
): Promise<unknown> {
  const commands: Command[] = [
    ['DELEX', key, 'IFEQ', value],
    ['DELIFEQ', key, value],
  ];
  for (const command of commands) {
    const [reply] = await sender.sendAll([command], how);
    if (!isCommandUnavailable(reply)) return reply;
  }
  return undefined;
}

/** Compares with a new random value, so it deletes nothing. */
export function probeDeleteIfEqual(
  sender: Sender,
  key: Buffer,
  how: RequestOptions,
): Promise<unknown> {
  return deleteIfEqual(sender, key, Buffer.from(`fencepost-probe:${randomUUID()}`), how);
}
