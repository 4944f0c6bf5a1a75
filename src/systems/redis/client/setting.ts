/** Reads one setting of a server. */
import type { ServerConnection } from './outcomes.ts';
import { items } from './replies.ts';

/** @returns undefined if the server does not report it */
export async function settingOf(
  connection: ServerConnection,
  name: string,
): Promise<string | undefined> {
  const reply = await connection.send('CONFIG', 'GET', name);
  const [, value] = reply.outcome === 'ok' ? items(reply.value) : [];
  return typeof value === 'string' ? value : undefined;
}
