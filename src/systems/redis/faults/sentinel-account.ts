/** Checks that the account with which Sentinel logs in to the servers may promote a replica. */
import type { MissingGrant } from '../../../chaos/protocol/cluster-access.ts';
import { groupBy } from '../../../base/domain/group-by.ts';
import type { Endpoint, Target } from '../../../base/domain/target.ts';
import type { ServerConnection } from '../client/outcomes.ts';
import { connectionTo, replyText } from './redis-servers.ts';

/** Sentinel sends these in one transaction, which fails if any of them is denied. */
const promotion = {
  '+slaveof': ['SLAVEOF', 'NO', 'ONE'],
  '+config|rewrite': ['CONFIG', 'REWRITE'],
  '+client|kill': ['CLIENT', 'KILL', 'TYPE', 'normal'],
} as const;

interface Denial {
  readonly user: string;
  readonly rule: string;
}

/** It finds nothing without ACL DRYRUN, which requires Redis 7 and `+acl|dryrun`. */
export async function missingPromotionGrants(
  target: Target,
  servers: readonly Endpoint[],
): Promise<readonly MissingGrant[]> {
  const denials = await Promise.all(
    servers.map((endpoint) => {
      const connection = connectionTo(target, endpoint);
      return denialsOn(connection).finally(() => {
        connection.close();
      });
    }),
  );
  return [...groupBy(denials.flat(), ({ user }) => user)].map(([user, own]) => ({
    place: "to Sentinel's own account on every Redis server, so that it can promote a replica",
    command: `ACL SETUSER ${user} ${[...new Set(own.map(({ rule }) => rule))].join(' ')}`,
  }));
}

async function denialsOn(connection: ServerConnection): Promise<readonly Denial[]> {
  const clients = await replyText(connection, 'CLIENT', 'LIST', 'TYPE', 'pubsub');
  const sentinels = [...clients.matchAll(/ name=sentinel-\w+-pubsub .*? user=([^\s\\]+)/g)];
  const denials: Denial[] = [];
  for (const user of new Set(sentinels.map(([, name = '']) => name))) {
    for (const [rule, command] of Object.entries(promotion)) {
      const answer = await replyText(connection, 'ACL', 'DRYRUN', user, ...command);
      if (answer !== '' && answer !== 'OK') denials.push({ user, rule });
    }
  }
  return denials;
}
