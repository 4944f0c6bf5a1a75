/**
 * Matches the clients in a blocking pop with locks. Redis does not name the list, but it reports the
 * length of the command, which is that of its name, the list and the timeout. Pure.
 */
import { groupBy } from '../../../../base/domain/group-by.ts';
import type { Text } from '../../../../base/domain/text.ts';
import { textToBuffer } from '../../../../base/platform/text-buffer.ts';
import type { ClientRow } from '../clients.ts';

/** The list to which a lock's library pushes at a release. */
export interface SignalList {
  readonly key: Text;
  /** A waiter usually blocks for one lease, or without a limit if the lock has none. */
  readonly ttlMs: number | undefined;
  /** No holder will push to it, so its waiters pile up while those of other lists move on. */
  readonly isStarved?: boolean;
}

export interface BlockedClients {
  readonly count: number;
  /** Another list fits one of the clients equally well. */
  readonly isAmbiguous: boolean;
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
  const alike = groupBy(clients, ({ command, commandBytes }) => `${command} ${commandBytes}`);
  for (const [client, ...others] of alike.values()) {
    const best = client === undefined ? [] : bestFits(lists, client);
    for (const list of best) {
      const { count = 0, isAmbiguous = false } = found.get(list) ?? {};
      found.set(list, {
        count: count + 1 + others.length,
        isAmbiguous: isAmbiguous || best.length > 1,
      });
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
function fitOf({ key, ttlMs, isStarved }: SignalList, client: ClientRow): number {
  const digits = client.commandBytes - client.command.length - textToBuffer(key).length;
  if (digits < 1 || digits > maxTimeoutDigits) return 0;
  const hasUsualTimeout = digits === String(Math.ceil((ttlMs ?? 0) / 1000)).length;
  if (isStarved === true) return 3;
  return hasUsualTimeout ? 2 : 1;
}
