/** Counts the keys that the user's code can reach on the user's Redis servers. */
import { getOrInsert } from '../../../base/domain/get-or-insert.ts';
import type { Target } from '../../../base/domain/target.ts';
import {
  otherDatabases,
  type DatabaseContents,
  type Writers,
} from '../../../chaos/services/server-contents.ts';
import type { RedisSender, TargetConnection } from '../client/outcomes.ts';
import { databaseOf } from '../target.ts';

/** One call of the client, with the URL of a template, and nothing that a shell would add to it. */
const plainClientCall =
  /^(?:redis|valkey)-cli -u (["']?)\$\{[\w-]+\.url\}\1 (?!eval|fcall)[a-z]+(?: [^\n$`;&|<>]*)?$/i;
/** A command that changes another database than the selected one, or a way to select another. */
const leavesDatabase =
  /\bflush_?all\b|\bswapdb\b|\bselect["',(]+\s*["']?\d|\b(?:redis|valkey)-cli\b.*\s(?:-n\s*\d|(?:select|move|copy)\s)/i;

/** A step can do anything, unless its command line shows all that it does. */
function reachesAllDatabases({ commands, program }: Writers): boolean {
  return (
    commands.some((command) => !plainClientCall.test(command.trim())) ||
    [...commands, ...program].some((text) => leavesDatabase.test(text))
  );
}

/** @param connections one for each independent server */
export async function redisContents(
  target: Target,
  connections: readonly Pick<TargetConnection, 'primaries'>[],
  writers: Writers,
): Promise<readonly DatabaseContents[]> {
  const given = String(Number(databaseOf(target)));
  const primaries = (await Promise.all(connections.map((one) => one.primaries()))).flat();
  const counts = (await Promise.all(primaries.map((one) => countKeys(one, given)))).flat();
  const totals = new Map<string, KeyCount[]>();
  for (const one of counts) getOrInsert(totals, one.database, () => []).push(one);
  const hasOthers = target.kind !== 'redis-cluster' && reachesAllDatabases(writers);
  return [...totals]
    .filter(([database]) => database === given || hasOthers)
    .map(([database, parts]) => ({
      database,
      reach: database === given ? 'url' : 'shared',
      unit: 'key',
      count: parts.reduce((sum, { count }) => sum + count, 0),
      gap: parts.find(({ gap }) => gap !== undefined)?.gap,
    }));
}

type KeyCount = Pick<DatabaseContents, 'database' | 'count' | 'gap'>;

/** DBSIZE is preferred, because behind a proxy INFO may describe only one shard. */
async function countKeys(server: RedisSender, given: string): Promise<readonly KeyCount[]> {
  const size = await server.send('DBSIZE');
  const info = await server.send('INFO', 'keyspace');
  const text = info.outcome === 'ok' ? String(info.value) : '';
  const reason = info.outcome === 'ok' ? 'INFO has no keyspace section' : info.detail;
  const gap = text.includes('# Keyspace') ? undefined : reason;
  const listed = [...text.matchAll(/db(\d+):keys=(\d+)/g)].map(([, database = '', keys]) => ({
    database,
    count: Number(keys),
  }));
  const own = listed.find(({ database }) => database === given);
  return [
    size.outcome === 'ok'
      ? { database: given, count: Number(size.value) }
      : { database: given, count: own?.count ?? 0, gap },
    ...listed.filter((one) => one !== own),
    ...(gap === undefined ? [] : [{ database: otherDatabases, count: 0, gap }]),
  ];
}
