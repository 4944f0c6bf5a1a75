/** Builds a custom Redis convention: a string or hash, its fencing counter and notifications. */
import type { Fence } from '../../../locks/model/fence.ts';
import type { Waiters } from '../../../locks/model/holder.ts';
import { known, unknown } from '../../../base/domain/known.ts';
import { parseText, type Text } from '../../../base/domain/text.ts';
import type { Decoded } from '../../../locks/conventions/convention.ts';
import { weakness } from '../../../locks/conventions/owner-shape.ts';
import { parseToken } from './parts.ts';
import { heldForUnknown, weakNote } from './string-lock.ts';
import { wholeKey } from '../../../locks/conventions/custom/description.ts';
import { readOwner } from '../../../locks/conventions/custom/owner.ts';
import {
  fillTemplate,
  matchTemplate,
  type Captures,
  type Template,
} from '../../../locks/conventions/custom/template.ts';
import type { RedisConvention, RedisRecord, RedisRelease, CustomRedis, Wake } from './types.ts';

export function customRedis(description: CustomRedis): RedisConvention {
  const captures = (key: Text): Captures | undefined => capturesOf(description, key);
  const helpers = helperTemplates(description);
  return {
    id: description.id,
    title: description.title,
    system: 'redis',
    renewal: 'unknown',
    recognises: `${description.type} ${description.key.source}`,
    ...(description.wake.length === 0 ? {} : { wakes: description.wake.map(wakeWords).join(', ') }),
    ...(description.neverRelease === undefined ? {} : { forbidden: description.neverRelease }),
    types: [description.type],
    job: description.job,
    ...(description.grantFields === undefined ? {} : { grantFields: description.grantFields }),
    matches: (record) =>
      captures(record.key) !== undefined && mayHaveOwner(description, record)
        ? description.confidence
        : undefined,
    fits: (record) => mayHaveOwner(description, record),
    siblings: ({ key }) => [
      ...filled(helpers, captures(key)).map((one) => ({ key: one, what: 'key' as const })),
      ...filled(channelTemplates(description), captures(key)).map((one) => ({
        key: one,
        what: 'channel' as const,
      })),
    ],
    signalListOf: (key) => captures(key) && filled(listTemplates(description), captures(key))[0],
    helperOf: (key) => lockOfHelper(description.key, helpers, key),
    keyOf: (name) => keyOf(description.key, name),
    decode: (record) => decode(description, record),
    release: (record) => release(description, record),
  };
}

/** The key pattern's captures, plus the whole key as `key`. */
function capturesOf({ key: template }: CustomRedis, key: Text): Captures | undefined {
  const captures = matchTemplate(template, key);
  return captures && new Map(captures).set(wholeKey, key);
}

function wakeWords(wake: Wake): string {
  return 'publish' in wake
    ? `PUBLISH ${wake.publish.source} ${wake.message.source}`.trimEnd()
    : `LPUSH ${wake.push.source} ${wake.value.source}`;
}

/** The templates of a lock's auxiliary keys. */
function helperTemplates(description: CustomRedis): readonly Template[] {
  const { fence } = description;
  return [...(fence === undefined ? [] : [fence]), ...listTemplates(description)];
}

function listTemplates({ wake }: CustomRedis): readonly Template[] {
  return wake.flatMap((one) => ('push' in one ? [one.push] : []));
}

function channelTemplates({ wake }: CustomRedis): readonly Template[] {
  return wake.flatMap((one) => ('publish' in one ? [one.publish] : []));
}

function filled(templates: readonly Template[], captures: Captures | undefined): readonly Text[] {
  return templates.flatMap((one) => fillTemplate(one, captures ?? new Map()) ?? []);
}

function lockOfHelper(key: Template, helpers: readonly Template[], name: Text): Text | undefined {
  for (const helper of helpers) {
    const captures = matchTemplate(helper, name);
    const lock = captures?.get(wholeKey) ?? (captures && fillTemplate(key, captures));
    if (lock !== undefined && matchTemplate(key, lock) !== undefined) return lock;
  }
  return undefined;
}

/** Resolves a lock name, which is either the key or the pattern's only capture. */
function keyOf(key: Template, name: Text): Text {
  const [only, ...others] = key.captures;
  if (only === undefined || others.length > 0 || matchTemplate(key, name)) return name;
  return fillTemplate(key, new Map([[only, name]])) ?? name;
}

function ownerIn(
  { owner }: CustomRedis,
  record: RedisRecord,
): ReturnType<typeof readOwner> | undefined {
  const value = owner.field === undefined ? record.value : record.fields?.get(owner.field);
  return value === undefined ? undefined : readOwner(owner, value);
}

/** The owner field can be missing from a sample of a large hash. */
function mayHaveOwner(description: CustomRedis, record: RedisRecord): boolean {
  const sampled = record.fields !== undefined && record.tooBig !== undefined;
  return sampled || ownerIn(description, record) !== undefined;
}

function decode(description: CustomRedis, record: RedisRecord): Decoded {
  const captures = capturesOf(description, record.key);
  const holder = ownerIn(description, record);
  const weak = holder === undefined ? undefined : weaknessOf(description, record, holder.owner);
  return {
    state: record.ttlMs === undefined ? 'no-ttl' : 'held',
    mode: 'exclusive',
    holders:
      holder === undefined
        ? unknown(
            `the record has no owner in the format that the convention ${description.id} defines`,
          )
        : known([{ ...holder, holds: 1 }]),
    waiters: waitersOf(description, record, captures),
    fence: fenceOf(description, record, captures),
    heldForMs: heldForUnknown,
    helpers: filled(helperTemplates(description), captures).filter((one) =>
      record.siblings.has(one),
    ),
    notes: weak === undefined ? [] : [weakNote(weak)],
    weakOwner: weak !== undefined,
  };
}

/** A release compares more than the owner, so any strong compared value is sufficient. */
function weaknessOf(
  { owner, grantFields }: CustomRedis,
  record: RedisRecord,
  token: Text,
): string | undefined {
  const why = weakness(token);
  if (why === undefined || owner.json !== undefined) return why;
  const compared =
    record.value === undefined
      ? [...(record.fields ?? [])].flatMap(([name, value]) =>
          grantFields === undefined || grantFields.includes(name) ? [value] : [],
        )
      : [record.value];
  return compared.some((value) => weakness(value) === undefined) ? undefined : why;
}

function waitersOf(
  description: CustomRedis,
  record: RedisRecord,
  captures: Captures | undefined,
): Waiters {
  for (const channel of filled(channelTemplates(description), captures)) {
    const subscribers = record.siblings.get(channel)?.subscribers;
    if (subscribers?.kind === 'unknown') return subscribers;
    if (subscribers !== undefined) {
      return { kind: 'count', count: subscribers.value, source: `subscribers of ${channel}` };
    }
  }
  const list = description.wake.some((one) => 'push' in one);
  return {
    kind: 'unknown',
    reason: list
      ? 'waiters block on a list, and Redis does not report which list a client is blocked on'
      : 'this lock format does not record waiters',
  };
}

function fenceOf(
  { fence }: CustomRedis,
  record: RedisRecord,
  captures: Captures | undefined,
): Fence {
  if (fence === undefined) return { kind: 'none' };
  const [key] = filled([fence], captures);
  const token = key === undefined ? undefined : parseToken(record.siblings.get(key)?.value);
  return token === undefined
    ? {
        kind: 'unknown',
        reason: `the fencing counter ${key ?? fence.source} does not contain a number`,
      }
    : { kind: 'token', token, source: 'counter' };
}

function release(description: CustomRedis, record: RedisRecord): RedisRelease {
  const captures = capturesOf(description, record.key) ?? new Map<string, Text>();
  const words = (template: Template): Text => fillTemplate(template, captures) ?? parseText('');
  return {
    alsoDelete: [],
    fenceKey: description.fence === undefined ? undefined : words(description.fence),
    publish: description.wake.flatMap((one) =>
      'publish' in one
        ? [
            {
              channel: words(one.publish),
              message: words(one.message),
              ...(one.sharded ? { sharded: true as const } : {}),
            },
          ]
        : [],
    ),
    push: description.wake.flatMap((one) =>
      'push' in one ? [{ key: words(one.push), value: words(one.value), ttlMs: one.ttlMs }] : [],
    ),
    warnings: description.warnings,
    hold: holdOf(description),
    ...(description.neverRelease === undefined ? {} : { forbidden: description.neverRelease }),
  };
}

/** The operator's token can be written only if the owner is the whole value. */
function holdOf({ type, owner, id }: CustomRedis): RedisRelease['hold'] {
  return type === 'string' && owner.json === undefined && owner.pattern === undefined
    ? { as: 'string' }
    : {
        as: 'nothing',
        reason: `--hold is not supported for the custom convention ${id}, because fencepost cannot create an owner value in its format`,
      };
}
