/** What else the clients of a server did while its keys were watched. */
import { valueOf } from '../../../../base/domain/known.ts';
import type { RedisConnection } from '../../client/connection.ts';
import type { ClientRow } from '../clients.ts';
import { onOwnRead } from '../../client/own-reads.ts';
import { readInfo } from '../../client/info.ts';
import { clientsOfEach, type ServerClients } from './sleepers.ts';

export interface Traffic {
  /** Another fencepost may have read the keys, and reset their idle times. */
  readonly hasOtherInspector: boolean;
  /** A client sent SETNX, which needs a separate command for the TTL. */
  readonly hasSetnx: boolean;
}

export async function withTraffic<T>(
  servers: readonly RedisConnection[],
  signal: AbortSignal,
  watch: () => Promise<T>,
): Promise<readonly [T, Traffic, ServerClients]> {
  let ownScripts = 0;
  const stopListening = onOwnRead(({ hasEnded }) => {
    if (hasEnded) ownScripts += 1;
  });
  try {
    const startedMs = performance.now();
    const [before, result] = await Promise.all([countCalls(servers, signal), watch()]);
    const after = await countCalls(servers, signal);
    const calls = (command: string): number => after(command) - before(command);
    const clients = await clientsOfEach({ servers, signal });
    const readers = clients.map((own, at) =>
      readersOf(valueOf(own) ?? [], servers[at]?.database, startedMs),
    );
    // A short command has disconnected by now. It reads with EVAL_RO, which few applications use.
    const hasShortReader = calls('eval_ro') > ownScripts && readers.includes('touching');
    const traffic = {
      hasOtherInspector: hasShortReader || readers.includes('other'),
      hasSetnx: calls('setnx') + calls('hsetnx') > 0,
    };
    return [result, traffic, clients];
  } finally {
    stopListening();
  }
}

/** @returns the number of calls of a command, on all servers together */
async function countCalls(
  servers: readonly RedisConnection[],
  signal: AbortSignal,
): Promise<(command: string) => number> {
  const sections = await Promise.all(
    servers.map(async (server) => valueOf(await readInfo(server, 'commandstats', { signal }))),
  );
  return (command) =>
    sections.reduce(
      (sum, one) => sum + Number(/\d+/.exec(one?.get(`cmdstat_${command}`) ?? '')?.[0] ?? 0),
      0,
    );
}

/**
 * `other`: another fencepost without NO-TOUCH has been active since `sinceMs`. `touching`: none is
 * connected, but this one lacks NO-TOUCH, so others probably do too.
 */
function readersOf(
  clients: readonly ClientRow[],
  database: number | undefined,
  sinceMs: number,
): 'other' | 'touching' | 'none' {
  const own = clients.find(
    ({ command, commandBytes }) => command.startsWith('client') && commandBytes > 0,
  );
  const isOther = (one: ClientRow): boolean =>
    !isSameProcess(one, own) &&
    /^fencepost-\d+$/.test(one.name) &&
    one.database === database &&
    one.idleMs <= performance.now() - sinceMs + 1000;
  if (clients.some((one) => isOther(one) && touchesKeys(one))) return 'other';
  return own === undefined || touchesKeys(own) ? 'touching' : 'none';
}

/** `watch` has further connections, on which the server reports writes. */
function isSameProcess(one: ClientRow, own: ClientRow | undefined): boolean {
  const hostOf = ({ address }: ClientRow): string => address.replace(/:\d+$/, '');
  return own !== undefined && one.name === own.name && hostOf(one) === hostOf(own);
}

function touchesKeys({ flags }: ClientRow): boolean {
  return !flags.includes('T');
}
