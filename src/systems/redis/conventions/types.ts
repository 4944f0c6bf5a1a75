/** The records and conventions of Redis. */
import type { Text } from '../../../base/domain/text.ts';
import type { Known } from '../../../base/domain/known.ts';
import type { Confidence, LockNote } from '../../../locks/model/lock.ts';
import type { Convention, Decoded } from '../../../locks/conventions/convention.ts';
import type { Template } from '../../../locks/conventions/custom/template.ts';
import type { CustomDescription } from '../../../locks/conventions/custom/description.ts';
import type { JobDeclaration } from './jobs/declaration.ts';

/** A Redis key and the siblings that its conventions requested. */
export interface RedisRecord extends RedisSibling {
  readonly system: 'redis';
  /** Set if the lock is only this field of the hash. `fields` and `ttlMs` then cover nothing else. */
  readonly field?: Text;
  /** The key has no TTL, but all its fields have one. `ttlMs` is the longest. */
  readonly hasFieldTtls?: true;
  /** Records named by `siblings()`, already read; absent keys are missing. */
  readonly siblings: ReadonlyMap<Text, RedisSibling>;
  /** `siblings` has been read, so a key that it lacks does not exist. */
  readonly hasSiblings?: true;
  /** Keys of this lock that could not be read, each with the reason. They may exist. */
  readonly unread?: ReadonlyMap<Text, string>;
  /** The server's time at the read, in epoch ms, for conventions that store absolute times. */
  readonly serverTimeMs: Known<number>;
  /** OBJECT IDLETIME before this read, if it was queried. */
  readonly idleMs?: number | undefined;
}

export type RedisType = 'string' | 'hash' | 'list' | 'set' | 'zset' | 'stream' | 'other' | 'none';

export interface RedisSibling {
  readonly key: Text;
  /** `none`: there is no such key. */
  readonly type: RedisType;
  /** Undefined: no TTL. */
  readonly ttlMs: number | undefined;
  /** The value of a string, unless it was too large to fetch. */
  readonly value?: Text;
  /** `type` hash only. If `tooBig` is set, this is a sample of the fields, or undefined. */
  readonly fields?: ReadonlyMap<Text, Text>;
  /** Bytes of the string, or fields of the hash, if it was not read in full. */
  readonly tooBig?: number;
  /**
   * Members of a list (in order, siblings only), sorted set (by score) or set (unordered). The
   * reader caps their number. A listing initially reads only a sample.
   */
  readonly members?: readonly { readonly member: Text; readonly score?: number }[];
  /** The total number of members, even if `members` was capped. */
  readonly memberCount?: number;
  /** Subscribers of a channel (PUBSUB NUMSUB), where the sibling is a channel. */
  readonly subscribers?: Known<number>;
}

/** What a forced release does besides deleting, in the same script. */
export interface RedisRelease {
  /** Keys deleted together with the lock, if unchanged. */
  readonly alsoDelete: readonly Text[];
  /** The counter to increment before the delete. It is never deleted. */
  readonly fenceKey: Text | undefined;
  readonly publish: readonly RedisMessage[];
  /**
   * Messages for another library that writes the same record. A refusal is ignored, and a
   * release by DELEX or DELIFEQ does not send them.
   */
  readonly publishInCase?: readonly RedisMessage[];
  /** Commands on auxiliary keys, run in order before waiters are notified. */
  readonly tidy?: readonly RedisTidy[];
  /**
   * A waiter queue. Expired members at its head are removed (LPOP, ZREM), and the new head is
   * notified on `channel:<head>`.
   */
  readonly queue?: {
    readonly list: Text;
    readonly deadlines: Text;
    readonly channel: Text;
    readonly message: string;
  };
  /** List pushes that wake blocked waiters: DEL key, LPUSH value, PEXPIRE ttlMs. */
  readonly push: readonly { readonly key: Text; readonly value: string; readonly ttlMs: number }[];
  readonly warnings: readonly string[];
  /** The record that `--hold` writes, or why it is unsupported. */
  readonly hold: RedisHold;
  /** The history stream, which records the forced release and any hold. */
  readonly history?: {
    readonly key: Text;
    /** The stream is trimmed to about this many entries. */
    readonly maxLength: number;
    readonly released: readonly WordPair[];
    readonly held: readonly WordPair[];
  };
  /** Why this lock must never be force-released. */
  readonly forbidden?: string;
}

/** State left by crashed holders or waiters, which the library would clean up. */
export interface RedisLeftovers {
  /** Expired entries. Those at the head of a queue are in queue order. */
  readonly entries: readonly RedisLeftover[];
  /** Incremented for each entry. Its new value replaces the wake message. */
  readonly counter?: Text;
  /** Published if the lock is free. With `list`, the channel is `channel:<head of the list>`. */
  readonly wake?: { readonly channel: Text; readonly message: string; readonly list?: Text };
}

export interface RedisLeftover {
  /** The sorted set of expiry times. */
  readonly times: Text;
  readonly member: Text;
  /** Epoch ms by the server's clock: the score. */
  readonly dueMs: number;
  /** `head`: the member and all before it have expired. `absent`: it is not in the list. */
  readonly queue?: { readonly list: Text; readonly place: 'head' | 'absent' };
}

/** `count` is the result of the last INCRBY in `tidy`. `sharded` adds SPUBLISH if supported. */
export interface RedisMessage {
  readonly channel: Text;
  readonly message: string | { readonly put: 'count' };
  readonly sharded?: true;
  /** Publish only if no holder remains. */
  readonly when?: 'emptied';
}

/**
 * `DELIF` deletes the key if its value equals the argument.
 * `OUTLIVE` limits the TTL of a hash of hold counts to that of its longest hold, and deletes the
 * hash if none remains. A hold's key is the argument with `*` replaced by the field, followed by
 * the hold number.
 */
export interface RedisTidy {
  readonly command: 'DELIF' | 'INCRBY' | 'LPUSH' | 'OUTLIVE' | 'ZREM';
  readonly key: Text;
  readonly argument: Text;
  /** Run only if no holder remains, or only if one does. Default: always. */
  readonly when?: 'emptied' | 'remaining';
}

/** The data that a release compares and removes: the whole key or one holder's part. */
export interface RedisGrant {
  readonly key: Text;
  readonly type: 'string' | 'hash' | 'zset' | 'set';
  /** The expected string value, hash fields alternating with values, or set members. */
  readonly want: readonly Text[];
  /** Whether a hash must have no other fields. */
  readonly exact: boolean;
  /** The part to remove, leaving other holders. Undefined deletes the key. */
  readonly part?: {
    readonly remove: readonly Text[];
    /** Metadata fields. The key is deleted if only these remain. */
    readonly idle: readonly Text[];
  };
}

/** `string`: the owner token is the value. `hash`: these fields. */
export type RedisHold =
  | { readonly as: 'string' }
  | { readonly as: 'hash'; readonly fields: readonly WordPair[] }
  | { readonly as: 'nothing'; readonly reason: string };

/** A field and its value, as written by a release. */
export type WordPair = readonly [name: Word, value: Word];

/** A literal, or a placeholder that is resolved at write time. */
export type Word = { readonly text: Text } | { readonly put: 'owner' | 'fence' | 'now' | 'ttlMs' };

export interface RedisSiblingRequest {
  readonly key: Text;
  readonly what: 'key' | 'channel';
}

/** A match that rests only on a shape that ordinary data can have too. */
export interface ShapeOnly {
  /** The confidence that `matches` returns for it. Lowered unless the name or the TTL supports it. */
  readonly confidence: Confidence;
  /** The longest TTL that suggests a lease. Default: one hour. */
  readonly maxTtlMs?: number;
  /** Key names that support the match, in addition to lock names. */
  readonly names?: RegExp;
}

/** Locks that are single fields of a hash, which can also hold data. A field's name is the lock's. */
export interface FieldLocks {
  /** Whether the hash at this key can have such fields. */
  isHash(key: Text): boolean;
  /** The hashes that can have this field. Empty if it is not the name of such a lock. */
  hashesOf(name: Text): readonly Text[];
  /** Matches every such field. */
  readonly glob: string;
}

export interface RedisConvention extends Convention<RedisRecord> {
  readonly shapeOnly?: ShapeOnly;
  readonly fieldLocks?: FieldLocks;
  /** Where the background job that owns a lock is stored. */
  readonly job?: JobDeclaration | undefined;
  /** Supported key types. Any other is `wrong-type`, even if the convention is forced. */
  readonly types: readonly RedisType[];
  /**
   * The hash fields that identify a grant across renewals. A release compares only these. Default:
   * all fields.
   */
  readonly grantFields?: readonly Text[];
  /** Additional keys and channels to read before `decode`. */
  siblings(record: RedisSibling): readonly RedisSiblingRequest[];
  /** Channels whose names are stored in the siblings, such as one for each queued waiter. */
  waiterChannels?(record: RedisRecord): readonly Text[];
  /** The list on which the waiters of the lock at `key` block, if the key can be such a lock. */
  signalListOf?(key: Text): Text | undefined;
  /** Whether ordinary data has this record's shape, so that `matches` needs its siblings. */
  isAmbiguous?(record: RedisSibling): boolean;
  /** Ambiguous records are rare enough that a listing reads their siblings too. */
  readonly isListedBySiblings?: true;
  /** If `key` is an auxiliary key, returns its lock's key. Auxiliary keys are never listed. */
  helperOf?(key: Text): Text | undefined;
  /** Whether this auxiliary key, such as a waiter queue, keeps an absent lock in the listing. */
  outlives?(helper: Text): boolean;
  /** Additional key globs to scan for locks whose name matches `pattern`. */
  keysMatching?(pattern: Text): readonly Text[];
  /** Maps a lock name to its key, if they differ. The inverse of `nameOf`. */
  keyOf?(name: Text): Text;
  nameOf?(key: Text): Text | undefined;
  /** Whether the library writes this record beside a lock, so that it is no possible lock itself. */
  isBookkeeping?(record: RedisSibling): boolean;
  /** For a match that is not listed as a lock: why `ls --stuck` should rank it nevertheless. */
  blocksWork?(record: RedisSibling): LockNote | undefined;
  /** Whether this record may be a counter that is stored under the name of a lock at `keyOf`. */
  isCounter?(record: RedisSibling): boolean;
  /**
   * For conventions with several holders, or with the grant in an auxiliary key. Returns the grant
   * of `holder` (a `Holder.owner`), or of the sole holder if omitted. Returns undefined if there is
   * no such grant or the choice is ambiguous.
   */
  grantOf?(record: RedisRecord, holder: Text | undefined): RedisGrant | undefined;
  /** `holder` as in `grantOf`. */
  release(record: RedisRecord, decoded: Decoded, holder?: Text): RedisRelease;
  /** Returns the state left by crashed clients, if any. */
  leftovers?(record: RedisRecord): RedisLeftovers | undefined;
}

/** A convention as a conventions file describes it. */
export interface CustomRedis extends CustomDescription {
  readonly type: 'string' | 'hash';
  /** The hash fields that identify a grant across renewals. */
  readonly grantFields: readonly Text[] | undefined;
  /** Key of the fencing counter. */
  readonly fence: Template | undefined;
  /** The library's waiter notifications, in order. */
  readonly wake: readonly Wake[];
  readonly job: JobDeclaration | undefined;
}

export type Wake =
  | { readonly publish: Template; readonly message: Template; readonly sharded: boolean }
  | { readonly push: Template; readonly value: Template; readonly ttlMs: number };
