/** Reads a member's metrics, settings and system properties. */
import { known, unknown, type Known, mapKnown } from '../../../base/domain/known.ts';
import type { Target } from '../../../base/domain/target.ts';
import { stringToText, type Text } from '../../../base/domain/text.ts';
import { queryAdminServer } from './admin-server.ts';
import { fourLetterWord } from './four-letter-words.ts';

/** The member to query, and the timeout. */
export interface MemberQuery {
  readonly target: Target;
  readonly index: number;
  readonly timeoutMs: number;
}

type Words = ReadonlyMap<string, Text>;

/** The replies of the AdminServer and the four-letter word to one query. */
export interface BothSources<T> {
  readonly admin: Known<T>;
  readonly word: Known<T>;
}

/** Reads metrics from the AdminServer's `monitor` and from `mntr`, without the `zk_` prefix. */
export async function readMonitor(
  query: MemberQuery,
): Promise<BothSources<ReadonlyMap<string, number>>> {
  const { target, index, timeoutMs } = query;
  const [admin, word] = await Promise.all([
    queryAdminServer(target, index, 'monitor', timeoutMs),
    fourLetterWord(target, index, 'mntr', timeoutMs),
  ]);
  return {
    admin: mapKnown(admin, (body) => numbers(Object.entries(body))),
    word: mapKnown(word, (text) =>
      numbers(pairs(text, '\t').map(([name, value]) => [name.replace(/^zk_/, ''), value])),
    ),
  };
}

/** Reads `conf`, falling back to the AdminServer's shorter `configuration`. Uses `conf` names. */
export async function readMemberSettings({
  target,
  index,
  timeoutMs,
}: MemberQuery): Promise<Known<Words>> {
  const word = await fourLetterWord(target, index, 'conf', timeoutMs);
  if (word.kind !== 'unknown') return known(new Map(pairs(word.value, '=').map(toWords)));
  const admin = await queryAdminServer(target, index, 'configuration', timeoutMs);
  if (admin.kind !== 'unknown') {
    return known(
      new Map(
        Object.entries(admin.value).map(([name, value]) => toWords([camel(name), String(value)])),
      ),
    );
  }
  return unknown(
    `${word.reason}; ${admin.reason}`,
    'allow the four-letter word conf, or enable the AdminServer (admin=PORT in the target)',
  );
}

/** Reads the `zookeeper.*` properties, except passwords. */
export async function readProperties({
  target,
  index,
  timeoutMs,
}: MemberQuery): Promise<Known<Words>> {
  const admin = await queryAdminServer(target, index, 'system_properties', timeoutMs);
  if (admin.kind === 'unknown') {
    return unknown(
      admin.reason,
      'enable the AdminServer (admin=PORT in the target); no other source reports this',
    );
  }
  return known(
    new Map(
      Object.entries(admin.value)
        .filter(([name]) => name.startsWith('zookeeper.') && !/pass|secret/i.test(name))
        .map(([name, value]) => toWords([name.slice('zookeeper.'.length), String(value)])),
    ),
  );
}

function toWords([name, value]: readonly [string, string]): readonly [string, Text] {
  return [name, stringToText(value)];
}

function pairs(text: string, sign: string): (readonly [string, string])[] {
  return text.split('\n').flatMap((line) => {
    const at = line.indexOf(sign);
    return at > 0 ? [[line.slice(0, at), line.slice(at + 1).trim()] as const] : [];
  });
}

function numbers(entries: readonly (readonly [string, unknown])[]): ReadonlyMap<string, number> {
  return new Map(
    entries.flatMap(([name, value]) => {
      const number =
        typeof value === 'number'
          ? value
          : typeof value === 'string' && /^-?\d+(?:\.\d+)?$/.test(value)
            ? Number(value)
            : undefined;
      return number === undefined ? [] : [[name, number] as const];
    }),
  );
}

/** `max_client_cnxns` → `maxClientCnxns`. */
function camel(name: string): string {
  return name.replace(/_([a-z])/g, (_, letter: string) => letter.toUpperCase());
}
