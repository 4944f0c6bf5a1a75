/** Sends setup commands to a lab Redis server. */
import type { LabHandle } from './servers.ts';
import { queryRedis } from '../../src/systems/redis/lab/query.ts';

/**
 * Sends commands with single-line replies.
 * @throws {Error} with the first error reply
 */
export async function redisDo(
  handle: LabHandle,
  ...commands: readonly (readonly string[])[]
): Promise<readonly string[]> {
  const replies = (await queryRedis(redisPort(handle), commands)).trimEnd().split('\r\n');
  const refused = replies.find((reply) => reply.startsWith('-'));
  if (refused !== undefined) throw new Error(`redis refused: ${refused}`);
  return replies;
}

/** The port of a lab with one server. */
export function redisPort(handle: LabHandle): number {
  return handle.lab.servers[0]?.port ?? 0;
}
