/** Finds a missing lock under a serialized key or in another database, without scanning. */
import type { Target } from '../../../base/domain/target.ts';
import type { Text } from '../../../base/domain/text.ts';
import type { BackendOptions } from '../../../locks/backend.ts';
import { serializedForms } from '../../../locks/conventions/serialized-string.ts';
import { shellQuote } from '../../../base/platform/terminal/escape.ts';
import { RedisConnection } from '../client/connection.ts';
import { tolerated } from '../client/errors.ts';
import { serverTarget } from '../target.ts';
import { otherDatabases } from './databases.ts';
import { candidateKeys } from './inspect.ts';
import { RecordReader } from './reader.ts';
import type { RedisConventions } from '../conventions/recognize.ts';

interface Server {
  readonly target: Target;
  readonly connection: RedisConnection;
  readonly options: BackendOptions;
  readonly conventions: RedisConventions;
}

const maxDatabases = 16;

/** Implements `Backend.locate` for one server. */
export async function locate(
  { target, connection, options, conventions }: Server,
  name: Text,
  signal: AbortSignal,
): Promise<string | undefined> {
  const here = await locateSerialized(new RecordReader(connection), name, signal);
  if (here !== undefined) return here;
  const keys = [...candidateKeys({ name }, conventions), ...serializedForms(name)];
  const databases = await otherDatabases(target, connection, signal);
  const { host, endpoint } = connection;
  const server = serverTarget(target, { host, port: Number(endpoint.split(':').at(-1)) });
  const hints: string[] = [];
  for (const { database, url } of databases.slice(0, maxDatabases)) {
    const other = new RedisConnection({ ...server, path: database }, options);
    try {
      const key = await firstPresent(new RecordReader(other), keys, signal);
      if (key !== undefined)
        hints.push(`database ${database} has the key ${shellQuote(key)}: use --target ${url}`);
    } finally {
      other.close();
    }
  }
  return hints.length === 0 ? undefined : hints.join('; ');
}

export async function locateSerialized(
  reader: RecordReader,
  name: Text,
  signal: AbortSignal,
): Promise<string | undefined> {
  const key = await firstPresent(reader, serializedForms(name), signal);
  return key === undefined
    ? undefined
    : `the key name is stored in a serialized form: use the name ${shellQuote(key)}`;
}

async function firstPresent(
  reader: RecordReader,
  keys: readonly Text[],
  signal: AbortSignal,
): Promise<Text | undefined> {
  const page = await reader.available(keys, { signal }).catch(tolerated);
  return page instanceof Error ? undefined : page.records.find(({ type }) => type !== 'none')?.key;
}
