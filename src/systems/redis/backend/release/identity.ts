/**
 * Identifies a Redis grant by the record as it was read, and the selected holder. A release
 * compares that holder's part atomically with the deletion (grant.ts). Successive grants with the
 * same owner value have the same identity, and differ only in their marks (marks.ts).
 */
import { createHash } from 'node:crypto';
import type { z } from 'zod';
import { lazySchema } from '../../../../base/platform/lazy-schema.ts';
import type { IdentityRecord, LockIdentity } from '../../../../locks/model/lock.ts';
import { parseText, type Text } from '../../../../base/domain/text.ts';
import { unknown } from '../../../../base/domain/known.ts';
import { textToBuffer } from '../../../../base/platform/text-buffer.ts';
import { toIdentityRecord, parseIdentityRecord } from '../../../../locks/identity-record.ts';
import { grantBytes } from './grant.ts';
import type { RedisConventions } from '../../conventions/recognize.ts';
import type { RedisConvention, RedisRecord, RedisSibling } from '../../conventions/types.ts';
import type { GrantMarks } from '../../../../locks/model/grant-marks.ts';
import { maxDetailedWaiters } from '../../../../locks/model/holder.ts';
import { marksOf } from './marks.ts';

const stored = lazySchema((z) => {
  const text = z.string().transform(parseText);
  const type = z.enum(['string', 'hash', 'list', 'set', 'zset', 'stream', 'other', 'none']);
  const sibling = z.object({
    key: text,
    type,
    ttlMs: z.number().optional(),
    value: text.optional(),
    fields: z.array(z.tuple([text, text])).optional(),
    members: z.array(z.object({ member: text, score: z.number().optional() })).optional(),
  });
  return sibling.extend({
    database: z.number(),
    runId: z.string().optional(),
    convention: z.string(),
    holder: text.optional(),
    field: text.optional(),
    marks: z.custom<GrantMarks>().optional(),
    siblings: z.array(sibling),
  });
});

/** The record and convention stored in an identity. */
export interface StoredRecord {
  readonly database: number;
  /** The run ID of the server at the snapshot, if the account could read it. */
  readonly runId: string | undefined;
  readonly convention: RedisConvention;
  readonly record: RedisRecord;
  /** The selected holder of a shared lock. */
  readonly holder?: Text;
  readonly marks?: GrantMarks | undefined;
}

/** The database and server process that a grant was read from. */
export interface GrantSource {
  readonly database: number;
  readonly runId: string | undefined;
}

/**
 * The grant and its token: `r1.` plus 32 bits of its SHA-256. Both are computed lazily, because
 * most listed locks are never released. A getter on each snapshot would give each its own hidden
 * class, which would dominate the cost of a listing.
 */
class RedisIdentity implements LockIdentity {
  readonly #source: GrantSource;
  readonly #convention: RedisConvention;
  readonly #record: RedisRecord;
  readonly #holder: Text | undefined;
  readonly #readAtMs = Date.now();
  #serialized: IdentityRecord | undefined;

  constructor(
    source: GrantSource,
    convention: RedisConvention,
    record: RedisRecord,
    holder: Text | undefined,
  ) {
    this.#source = source;
    this.#convention = convention;
    this.#record = record;
    this.#holder = holder;
  }

  get expect(): string {
    const grant = grantBytes(this.#record, this.#convention, this.#holder) ?? '';
    const bytes = `${this.#source.database} ${grant}`;
    return `r1.${createHash('sha256').update(bytes).digest('hex').slice(0, 8)}`;
  }

  get marks(): GrantMarks | undefined {
    const grant = { convention: this.#convention, record: this.#record, holder: this.#holder };
    return marksOf(grant, this.#readAtMs);
  }

  get record(): IdentityRecord {
    const { database, runId } = this.#source;
    // Unless they hold the grant, the members are waiters, which a release reads again.
    const maxMembers = this.#convention.grantOf === undefined ? maxDetailedWaiters : Infinity;
    const siblings = [...this.#record.siblings.values()]
      .filter((one) => one.subscribers === undefined)
      .map((one) => ({ ...plain(one), members: one.members?.slice(0, maxMembers) }));
    return (this.#serialized ??= toIdentityRecord({
      database,
      runId,
      convention: this.#convention.id,
      holder: this.#holder,
      field: this.#record.field,
      marks: this.marks,
      ...plain(this.#record),
      siblings,
    }));
  }

  /** JSON.stringify would otherwise omit the accessors. */
  toJSON(): LockIdentity {
    return { expect: this.expect, record: this.record };
  }
}

export function toIdentity(
  source: GrantSource,
  convention: RedisConvention,
  record: RedisRecord,
  holder?: Text,
): LockIdentity {
  return new RedisIdentity(source, convention, record, holder);
}

function plain(one: RedisSibling): Record<string, unknown> {
  const { key, type: kind, ttlMs, value, members } = one;
  return { key, type: kind, ttlMs, value, members, fields: one.fields && [...one.fields] };
}

const withKey = lazySchema((z) => z.object({ key: z.string().transform(parseText) }));

/** The key that the grant was read from. Undefined if the identity has none. */
export function storedKey(identity: IdentityRecord): Buffer | undefined {
  const parsed = withKey().safeParse(JSON.parse(identity));
  return parsed.success ? textToBuffer(parsed.data.key) : undefined;
}

/** @throws {InternalError} if the identity belongs to another backend */
export function readIdentity(
  identity: IdentityRecord,
  conventions: RedisConventions,
): StoredRecord {
  const parsed = parseIdentityRecord(identity, stored(), 'Redis');
  const { database, runId, convention, holder, field, marks, siblings, ...own } = parsed;
  return {
    database,
    runId,
    marks,
    convention: conventions.byId(convention),
    ...(holder === undefined ? {} : { holder }),
    record: {
      system: 'redis',
      ...revive(own),
      ...(field === undefined ? {} : { field }),
      siblings: new Map<Text, RedisSibling>(siblings.map((one) => [one.key, revive(one)])),
      serverTimeMs: unknown('the server time at which this lock was inspected is not available'),
    },
  };
}

function revive(one: z.output<ReturnType<typeof stored>>['siblings'][number]): RedisSibling {
  const { key, type: kind, ttlMs, value, members, fields } = one;
  return {
    key,
    type: kind,
    ttlMs,
    ...(value === undefined ? {} : { value }),
    ...(fields === undefined ? {} : { fields: new Map(fields) }),
    ...(members === undefined
      ? {}
      : {
          members: members.map(({ member, score }) =>
            score === undefined ? { member } : { member, score },
          ),
        }),
  };
}
