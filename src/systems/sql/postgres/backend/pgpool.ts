/**
 * Pgpool-II can take the end of one session for a shutdown of its server, and detach that server.
 * @see https://www.pgpool.net/docs/latest/en/html/restrictions.html
 */
import { valueOf } from '../../../../base/domain/known.ts';
import type { ReleaseEffect } from '../../../../locks/model/effect.ts';
import { stringToText } from '../../../../base/domain/text.ts';
import { orUnknown, type SqlConnection } from '../../client/connection.ts';

const setting = 'failover_on_backend_shutdown';

/** Seen from the database, a session of Pgpool-II looks like any other. */
export const pgpoolWarning = `if the session came through Pgpool-II, ending it starts a failover there, unless ${setting} is off (4.3 and later)`;

/** Empty unless this connection goes through a Pgpool-II that would fail over. */
export async function pgpoolEffects(
  connection: SqlConnection,
  signal: AbortSignal,
): Promise<readonly ReleaseEffect[]> {
  const show = async (statement: string): Promise<string | null | undefined> =>
    valueOf(await orUnknown(connection.readAlone(statement, signal)))?.[0];
  if ((await show('SHOW pool_version')) === undefined) return [];
  // Versions before 4.3 lack the setting, and always fail over.
  if ((await show(`PGPOOL SHOW ${setting}`)) === 'off') return [];
  const object = stringToText(connection.endpoint);
  const text = `${object} is Pgpool-II, which detaches the database server when one of its sessions is ended, because ${setting} is not off`;
  return [{ kind: 'failover', object, text, isReversible: false, harm: 'detaches-server' }];
}
