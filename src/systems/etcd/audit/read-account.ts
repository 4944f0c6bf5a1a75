/** Reads whether etcd has authentication enabled, and what the auditing account may do. */
import { noUser } from '../../../locks/audit/common.ts';
import { EtcdConnection } from '../client/connection.ts';
import { FencepostError } from '../../../base/domain/errors.ts';
import type { EtcdFacts } from './facts.ts';
import { known, unknown, valueOf, type Known } from '../../../base/domain/known.ts';
import { shownUser, type Target } from '../../../base/domain/target.ts';
import { stringToText } from '../../../base/domain/text.ts';
import type { BackendOptions } from '../../../locks/backend.ts';
import { permissionsOf, writes, rolesOf } from '../client/permissions.ts';

/** Used as a key and as a user name that do not exist. */
const probeName = 'fencepost:audit';

export async function readAccount(
  connection: EtcdConnection,
  target: Target,
  options: BackendOptions,
  signal: AbortSignal,
): Promise<Pick<EtcdFacts, 'openToAll' | 'account' | 'mayWrite'>> {
  const readsAs = (username: string | undefined): Promise<Known<boolean>> =>
    mayRead(new EtcdConnection({ ...target, username, password: undefined }, options), signal);
  let openToAll = await readsAs(undefined);
  // A client certificate authenticates even a request without a user name. A login as an unknown
  // user is ignored only if authentication is disabled. (etcd 3.4 has no AuthStatus call.)
  if (valueOf(openToAll) === true && target.tls?.certFile !== undefined)
    openToAll = await readsAs(probeName);
  return {
    openToAll,
    account: known(stringToText(shownUser(target) ?? connection.username ?? noUser)),
    mayWrite: valueOf(openToAll) === false ? await rolesMayWrite(connection, signal) : openToAll,
  };
}

/** Closes the connection afterward. */
async function mayRead(connection: EtcdConnection, signal: AbortSignal): Promise<Known<boolean>> {
  const key = Buffer.from(probeName);
  try {
    await connection.read((api, how) => api.kv.range({ key, count_only: true }, how), { signal });
    return known(true);
  } catch (error) {
    if (!(error instanceof FencepostError)) throw error;
    const refused = ['password-needed', 'permission-denied', 'wrong-password'].includes(error.code);
    return refused ? known(false) : unknown(error.message, error.hint);
  } finally {
    connection.close();
  }
}

/** Every user may read its own roles. */
async function rolesMayWrite(
  connection: EtcdConnection,
  signal: AbortSignal,
): Promise<Known<boolean>> {
  const name = connection.username;
  if (name === undefined) return known(false);
  try {
    const roles = await rolesOf(connection, name, signal);
    for (const role of roles) {
      if (role === 'root' || (await permissionsOf(connection, role, signal)).some(writes))
        return known(true);
    }
    return known(false);
  } catch (error) {
    if (!(error instanceof FencepostError)) throw error;
    // The certificate's common name is not an etcd user.
    if (error.code === 'password-needed') return known(false);
    if (error.code === 'permission-denied') return unknown(error.message, error.hint);
    throw error;
  }
}
