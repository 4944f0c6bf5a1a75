/**
 * redfour and ioredfour: a hash `<namespace>:<id>` whose only field, `index`, comes from the counter
 * `<namespace>index`. On Redis Cluster, ioredfour ends the namespace with a hash tag, and the
 * counter is `<namespace>:index`.
 * @see redfour 1.0.5 and ioredfour 1.4.3 (npm)
 */
import { known, unknown } from '../../../base/domain/known.ts';
import { parseText, stringToText, type Text } from '../../../base/domain/text.ts';
import { bareRelease, parseToken } from './parts.ts';
import { heldForUnknown } from './string-lock.ts';
import type { RedisConvention, RedisRecord, RedisSibling } from './types.ts';

const indexField = stringToText('index');
const clusterNamespace = /^.*:\{ior4_[\da-f]{12}\}(?=:)/;
/** Under other names, such as `reindex`, a number can be a flag that blocks work. */
const counterName = /(?:(?:lock|mutex|semaphore|redfour)s?[-_:]?|\{ior4_[\da-f]{12}\}:)index$/i;
/** The namespace and the ID can both contain colons. */
const maxNamespaceParts = 4;

interface Namespace {
  readonly counter: Text;
  readonly channel: Text;
  readonly isSharded: boolean;
}

export const redfour: RedisConvention = {
  id: 'redfour',
  title: 'redfour lock',
  renewal: 'unknown',
  recognises: '<namespace>:<id>, hash of one index, beside the counter <namespace>index',
  wakes: 'PUBLISH <namespace>-release and the key',
  system: 'redis',
  isReplaceable: true,
  types: ['hash'],
  isAmbiguous: hasOnlyIndex,
  isListedBySiblings: true,
  fits: hasOnlyIndex,
  siblings: ({ key }) =>
    possibleNamespaces(key).map(({ counter }) => ({ key: counter, what: 'key' })),
  matches: (record) =>
    record.ttlMs !== undefined && namespacesOf(record).length > 0 ? 'high' : undefined,
  isBookkeeping: (record) => counterName.test(record.key) && countOf(record) !== undefined,
  decode(record) {
    const owner = record.fields?.get(indexField);
    const place = unknown('an index contains no host name');
    return {
      state: record.ttlMs === undefined ? 'no-ttl' : 'held',
      mode: 'exclusive',
      holders: known(owner === undefined ? [] : [{ owner, place, holds: 1 }]),
      waiters: unknown('every client of the namespace subscribes to the same channel'),
      fence: { kind: 'none' },
      heldForMs: heldForUnknown,
      helpers: namespacesOf(record).map(({ counter }) => counter),
      notes: [],
      weakOwner: false,
    };
  },
  release(record) {
    const publish = namespacesOf(record).map(({ channel, isSharded }) => ({
      channel,
      message: record.key,
      ...(isSharded && { sharded: true as const }),
    }));
    return {
      ...bareRelease,
      publish,
      warnings: publish.length === 0 ? [withoutNamespace] : [],
      hold: { as: 'nothing', reason: '--hold cannot take over this lock: its owner is a number' },
    };
  },
};

const withoutNamespace =
  'the counter of its namespace was not found, so waiters are not notified, and try again when the lease would have ended';

function indexOf({ fields, tooBig }: RedisSibling): bigint | undefined {
  return fields?.size === 1 && tooBig === undefined
    ? parseToken(fields.get(indexField))
    : undefined;
}

function hasOnlyIndex(record: RedisSibling): boolean {
  return indexOf(record) !== undefined;
}

function countOf(counter: RedisSibling | undefined): bigint | undefined {
  return counter?.ttlMs === undefined ? parseToken(counter?.value) : undefined;
}

/** Those whose counter can have issued the index. */
function namespacesOf(record: RedisRecord): readonly Namespace[] {
  const index = indexOf(record);
  if (index === undefined || index === 0n) return [];
  return possibleNamespaces(record.key).filter(
    ({ counter }) => (countOf(record.siblings.get(counter)) ?? 0n) >= index,
  );
}

function possibleNamespaces(key: Text): readonly Namespace[] {
  const tagged = clusterNamespace.exec(key)?.[0];
  if (tagged !== undefined) return [namespaceAt(tagged, true)];
  const colons = [...key.matchAll(/(?<=.):/g)].slice(0, maxNamespaceParts);
  return colons.map(({ index }) => namespaceAt(key.slice(0, index), false));
}

function namespaceAt(name: string, isSharded: boolean): Namespace {
  return {
    counter: parseText(isSharded ? `${name}:index` : `${name}index`),
    channel: parseText(`${name}-release`),
    isSharded,
  };
}
