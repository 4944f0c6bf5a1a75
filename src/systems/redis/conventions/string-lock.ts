/**
 * Locks that use `SET key token NX PX ttl` and a compare-and-delete script. Each library specifies
 * only its token format, key name and renewal behavior.
 */
import { formatDuration } from '../../../base/domain/duration.ts';
import { warning } from '../../../locks/model/diagnosis.ts';
import type { OwnerPlace, Waiters } from '../../../locks/model/holder.ts';
import { known, unknown, valueOf, type Known } from '../../../base/domain/known.ts';
import type { Confidence, LockNote } from '../../../locks/model/lock.ts';
import { parseText, type Text } from '../../../base/domain/text.ts';
import type { Decoded } from '../../../locks/conventions/convention.ts';
import { looksLikeOwner, placeInValue, weakness } from '../../../locks/conventions/owner-shape.ts';
import { unwrapString } from '../../../locks/conventions/serialized-string.ts';
import { tokenShape } from '../../../locks/conventions/token-shapes.ts';
import { bareRelease } from './parts.ts';
import type { RedisConvention, RedisHold, RedisRecord } from './types.ts';

type Description = 'id' | 'title' | 'recognises' | 'wakes' | 'shapeOnly' | 'renewal';

export interface StringLayout extends Pick<RedisConvention, Description> {
  matches(value: Text, key: Text): Confidence | undefined;
  /** See `Convention.fits`. Default: any owner token, because applications can choose their own. */
  readonly fits?: (value: Text) => boolean;
  /** Extracts the owner, or undefined if the value has none. Default: the whole value. */
  owner?(value: Text): Text | undefined;
  /** The application's metadata follows a token of this length. */
  readonly tokenLength?: number;
  place?(value: Text): Known<OwnerPlace>;
  /** The grant time in epoch ms by the owner's clock, if the value contains it. */
  grantedAtMs?(value: Text): number | undefined;
  /** Why the next holder may write the same value although it looks random. */
  readonly shared?: string;
  /** Why waiters cannot be listed. */
  readonly waiters?: { readonly hidden: string };
  /** Shown in the release plan. */
  readonly warnings?: readonly string[];
  /** Default: the operator's token as the value. */
  readonly hold?: RedisHold;
}

/** The warning for libraries that renew without checking that the key exists. */
export const recreates =
  'this library recreates a deleted key when it renews, so the lock may reappear while the holder is alive';
/** The same, for a client of which nothing is known. */
export const mayReappear =
  'the lock may reappear if the client library recreates the key when it renews';

/** The warning for quorum locks, which have the same key on other servers. */
export const oneOfSeveral =
  'if this is a quorum lock on several servers, release it on a majority of them';

/** Builds a string lock convention. By default, waiters are unknown. */
export function stringLock(layout: StringLayout): RedisConvention {
  return {
    id: layout.id,
    title: layout.title,
    recognises: layout.recognises,
    ...(layout.wakes === undefined ? {} : { wakes: layout.wakes }),
    renewal: layout.renewal,
    ...(layout.shapeOnly === undefined ? {} : { shapeOnly: layout.shapeOnly }),
    system: 'redis',
    types: ['string'],
    matches: ({ value, key }) => (value === undefined ? undefined : layout.matches(value, key)),
    fits: ({ value }) => value !== undefined && (layout.fits ?? isAnyToken)(value),
    siblings: () => [],
    decode: (record) => decodeString(layout, record),
    release: () => ({
      ...bareRelease,
      warnings: layout.warnings ?? [],
      hold: layout.hold ?? { as: 'string' },
    }),
  };
}

function isAnyToken(value: Text): boolean {
  return looksLikeOwner(value) || tokenShape(unwrapString(value)) !== undefined;
}

function decodeString(layout: StringLayout, record: RedisRecord): Decoded {
  const why = weaknessOf(layout, record);
  return {
    state: record.type === 'none' ? 'free' : record.ttlMs === undefined ? 'no-ttl' : 'held',
    mode: 'exclusive',
    holders: holdersOf(layout, record),
    waiters: waitersOf(layout),
    fence: { kind: 'none' },
    heldForMs: heldSince(
      record.value === undefined ? undefined : layout.grantedAtMs?.(record.value),
      record,
    ),
    helpers: [],
    notes: why === undefined ? [] : [weakNote(why), ...storedTimeNotes(record)],
    weakOwner: why !== undefined,
  };
}

/** The SETNX recipe stores the expiry as the value. Other clients store the time of the grant. */
function storedTimeNotes({ value, ttlMs, serverTimeMs }: RedisRecord): readonly LockNote[] {
  const [, seconds] = /^([12]\d{9})(?:\d{3}|\.\d+)?$/.exec(value ?? '') ?? [];
  const nowMs = valueOf(serverTimeMs);
  if (seconds === undefined || ttlMs !== undefined || nowMs === undefined) return [];
  const leftMs = Number(seconds) * 1000 - nowMs;
  const when = leftMs > 0 ? `in ${formatDuration(leftMs)}` : `${formatDuration(-leftMs)} ago`;
  return [warning('no-ttl', `no TTL, but clients may treat its value as an expiry time: ${when}`)];
}

function waitersOf({ waiters }: StringLayout): Waiters {
  return { kind: 'unknown', reason: waiters?.hidden ?? 'this lock format does not record waiters' };
}

/** Compares the owner's timestamp with the server's clock. Unknown if it is in the future. */
export function heldSince(since: number | undefined, { serverTimeMs }: RedisRecord): Known<number> {
  if (since === undefined || Number.isNaN(since)) return heldForUnknown;
  const now = valueOf(serverTimeMs);
  if (now === undefined) return unknown('the server’s clock was not read');
  return now >= since
    ? known(now - since)
    : unknown('the acquisition time stored in the lock value is ahead of the server’s clock');
}

/** Whether the key expires at this time, allowing five seconds for clock skew. */
export function expiresAt({ ttlMs, serverTimeMs }: RedisRecord, epochMs: number): boolean {
  const nowMs = valueOf(serverTimeMs);
  return ttlMs !== undefined && nowMs !== undefined && Math.abs(nowMs + ttlMs - epochMs) <= 5000;
}

/** For conventions that do not store the grant time. */
export const heldForUnknown = unknown(
  'the record does not store the acquire time',
  'have the application store the acquire time in the owner value',
);

function weaknessOf(layout: StringLayout, { value }: RedisRecord): string | undefined {
  return value === undefined ? undefined : (layout.shared ?? weakness(value));
}

/** Warns about a weak owner value. `why` completes the sentence "the owner value …". */
export function weakNote(why: string): LockNote {
  return {
    code: 'weak-owner',
    severity: 'warn',
    text: `the owner value ${why}, so a release cannot use it to distinguish one holder from the next`,
  };
}

function holdersOf(layout: StringLayout, record: RedisRecord): Decoded['holders'] {
  const { value, tooBig } = record;
  if (record.type === 'none') return known([]);
  if (value === undefined) {
    return unknown(
      `the value is too long to be an owner token${tooBig === undefined ? '' : ` (${tooBig} bytes)`}`,
    );
  }
  const [token, application] = [
    value.slice(0, layout.tokenLength),
    value.slice(layout.tokenLength ?? Infinity),
  ].map(parseText);
  if (token && application)
    return known([{ owner: token, application, place: placeInValue(application), holds: 1 }]);
  const owner = layout.owner === undefined ? value : layout.owner(value);
  if (owner === undefined) return unknown('the value contains no owner token');
  const place = layout.place === undefined ? placeInValue(value) : layout.place(value);
  return known([{ owner, place, holds: 1 }]);
}
