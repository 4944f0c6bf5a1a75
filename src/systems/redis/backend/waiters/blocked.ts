/**
 * Matches the clients in a blocking pop with locks. Redis does not name the list, but it reports the
 * length of the command, which is that of its name, the list and the timeout. Pure.
 */
import type { ConventionId } from '../../../../locks/model/lock.ts';
import type { Text } from '../../../../base/domain/text.ts';
import { textToBuffer } from '../../../../base/platform/text-buffer.ts';
import type { ClientRow } from '../clients.ts';

/** The list to which a lock's library pushes at a release. */
export interface SignalList {
  readonly key: Text;
  /** The convention, if the lock only has the name that its library would give it. */
  readonly guessedAs?: ConventionId | undefined;
  /** A waiter usually blocks for one lease, or without a limit if the lock has none. */
  readonly ttlMs: number | undefined;
}

export interface BlockedClients {
  readonly clients: ClientRow[];
  /** Another list fits one of the clients equally well. */
  isAmbiguous: boolean;
}

const maxTimeoutDigits = 5;

export function isBlockedOnList({ flags, command }: ClientRow): boolean {
  return flags.includes('b') && /^b[lr]pop$/.test(command);
}

export function matchBlocked(
  lists: readonly SignalList[],
  clients: readonly ClientRow[],
): ReadonlyMap<SignalList, BlockedClients> {
  const found = new Map<SignalList, BlockedClients>();
  const bestByCommand = new Map<string, readonly SignalList[]>();
  for (const client of clients) {
    const command = `${client.command} ${client.commandBytes}`;
    const best = bestByCommand.get(command) ?? bestFits(lists, client);
    bestByCommand.set(command, best);
    for (const list of best) {
      const blocked = found.get(list) ?? { clients: [], isAmbiguous: false };
      blocked.clients.push(client);
      blocked.isAmbiguous ||= best.length > 1;
      found.set(list, blocked);
    }
  }
  return found;
}

function bestFits(lists: readonly SignalList[], client: ClientRow): readonly SignalList[] {
  const scores = lists.map((list) => fitOf(list, client));
  const best = scores.reduce((max, score) => Math.max(max, score), 1);
  return lists.filter((_, at) => scores[at] === best);
}

/** 0 if the client has no sign of waiting for this list. Workers of job queues block too. */
function fitOf({ key, guessedAs, ttlMs }: SignalList, client: ClientRow): number {
  const digits = client.commandBytes - client.command.length - textToBuffer(key).length;
  if (digits < 1 || digits > maxTimeoutDigits) return 0;
  const hasUsualTimeout = digits === String(Math.ceil((ttlMs ?? 0) / 1000)).length;
  if (guessedAs === undefined) return hasUsualTimeout ? 3 : 2;
  return hasUsualTimeout && client.command === 'blpop' ? 1 : 0;
}
