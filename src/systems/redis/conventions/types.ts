/** The records and conventions of Redis. */
import type { Text } from '../../../domain/text.ts';
import type { Known } from '../../../domain/known.ts';
import type { Confidence } from '../../../domain/lock/lock.ts';
import type { Convention, Decoded } from '../../../locks/conventions/convention.ts';
import type { Template } from '../../../locks/conventions/custom/template.ts';
import type { CustomDescription } from '../../../locks/conventions/custom/description.ts';

/** A Redis key as read, with the siblings that its conventions asked for. */
export interface RedisRecord extends RedisSibling {
  readonly system: 'redis';
  /** Records named by `siblings()`, already read; absent keys are missing. */
  readonly siblings: ReadonlyMap<Text, RedisSibling>;
  /** Keys of this lock that could not be read, each with the reason. They may exist. */
  readonly unread?: ReadonlyMap<Text, string>;
  /** Server wall clock in epoch ms when read, for layouts that store absolute times. */
  readonly serverTimeMs: Known<number>;
}

export type RedisType = 'string' | 'hash' | 'list' | 'set' | 'zset' | 'stream' | 'other' | 'none';

export interface RedisSibling {
  readonly key: Text;
  /** `none`: there is no such key. */
  readonly type: RedisType;
  /** Undefined: no TTL. */
  readonly ttlMs: number | undefined;
  /** `type` string only; undefined otherwise, and when it was too big to be fetched. */
  readonly value?: Text;
  /** `type` hash only. If `tooBig` is set, this is a sample of the fields, or undefined. */
  readonly fields?: ReadonlyMap<Text, Text>;
  /** Bytes of the string, or fields of the hash, if it was not read in full. */
  readonly tooBig?: number;
  /**
   * list: members in order (siblings only); zset: member and score, by score; set: in no order.
   * Capped by the reader; of a record that a listing has just come upon only the first is there.
   */
  readonly members?: readonly { readonly member: Text; readonly score?: number }[];
  /** How many members there are, also when `members` was capped. */
  readonly memberCount?: number;
  /** Subscribers of a channel (PUBSUB NUMSUB), where the sibling is a channel. */
  readonly subscribers?: Known<number>;
  /** Clients that sleep in a blocking pop of any list, where that was asked for. */
  readonly blocked?: Known<number>;
}

/** What a forced release does besides deleting, in the same script. */
export interface RedisRelease {
  /** Keys deleted together with the lock, if unchanged. */
  readonly alsoDelete: readonly Text[];
  /** Counter raised before the delete; never deleted. */
  readonly fenceKey: Text | undefined;
  readonly publish: readonly RedisMessage[];
  /** Commands on its helpers, in order, before anybody is told. */
  readonly tidy?: readonly RedisTidy[];
  /**
   * A queue whose members may have given up: heads whose time has passed are dropped (LPOP, ZREM),
   * and the head that is then first is told on `channel:<head>`.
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
  /** What takes the lock's place with `--hold`, or why nothing can. */
  readonly hold: RedisHold;
  /** Stream that keeps the lock's history: the forced release (and the hold) are entered there. */
  readonly history?: {
    readonly key: Text;
    /** The stream is trimmed to about this many entries. */
    readonly maxLength: number;
    readonly released: readonly WordPair[];
    readonly held: readonly WordPair[];
  };
  /** The layout must never be force-released (counters, Patroni). */
  readonly forbidden?: string;
}

/** What is left of a lock whose holder or waiters died, as its library would tidy it. */
export interface RedisLeftovers {
  /** Each has a time that has passed; those at the head of a list in their order. */
  readonly entries: readonly RedisLeftover[];
  /** Gets one back for each entry; its new value is the message then. */
  readonly counter?: Text;
  /** Sent once nobody holds the lock; with `list` on `channel:<head of the list>`. */
  readonly wake?: { readonly channel: Text; readonly message: string; readonly list?: Text };
}

export interface RedisLeftover {
  /** Sorted set of the times. */
  readonly times: Text;
  readonly member: Text;
  /** Epoch ms by the server's clock: the score. */
  readonly dueMs: number;
  /** `head`: it is among the first of this list, all of which are due. `absent`: it is not in it. */
  readonly queue?: { readonly list: Text; readonly place: 'head' | 'absent' };
}

/** `count`: what the last INCRBY of `tidy` gave. Sharded: sent by SPUBLISH too, where the server can. */
export interface RedisMessage {
  readonly channel: Text;
  readonly message: string | { readonly put: 'count' };
  readonly sharded?: true;
  /** Only when nobody holds it any more. */
  readonly when?: 'emptied';
}

/**
 * `DELIF`: deletes the key if its value is the argument. `OUTLIVE`: of a hash that counts holds, each
 * with a key of its own, `<field><number>` around the `*` of the argument: the hash lasts no longer
 * than the longest of these, and goes when none is left.
 */
export interface RedisTidy {
  readonly command: 'DELIF' | 'INCRBY' | 'OUTLIVE' | 'ZREM';
  readonly key: Text;
  readonly argument: Text;
  /** Only when nobody holds it any more, or only when somebody does. Default: always. */
  readonly when?: 'emptied' | 'remaining';
}

/** What a release compares and takes away: the whole key, or one holder's part of it. */
export interface RedisGrant {
  readonly key: Text;
  readonly type: 'string' | 'hash' | 'zset' | 'set';
  /** The value; or field, value, field, value …; or members. All of it must be there unchanged. */
  readonly want: readonly Text[];
  /** Hash: no field besides may be there. */
  readonly exact: boolean;
  /** Taken away when others stay; undefined: the key goes. */
  readonly part?: {
    readonly remove: readonly Text[];
    /** Fields that hold nothing by themselves: when only they are left, the key goes. */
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

/** A literal, or what only the moment of writing knows: the operator's owner token, the raised fence, … */
export type Word = { readonly text: Text } | { readonly put: 'owner' | 'fence' | 'now' | 'ttlMs' };

export interface RedisSiblingRequest {
  readonly key: Text;
  /** `blocked`: how many clients sleep in a blocking pop, counted only for one lock in full. */
  readonly what: 'key' | 'channel' | 'blocked';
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

export interface RedisConvention extends Convention<RedisRecord> {
  readonly shapeOnly?: ShapeOnly;
  /** Types this layout can have; anything else is `wrong-type` even when forced. */
  readonly types: readonly RedisType[];
  /**
   * Hash fields that name the grant, where renewals change others; undefined: all fields together.
   * A release compares exactly these.
   */
  readonly grantFields?: readonly Text[];
  /** Keys (and channels) to read beside the record before `decode`. */
  siblings(record: RedisSibling): readonly RedisSiblingRequest[];
  /** When `key` is a helper of another lock: that lock's key. Helpers are never listed. */
  helperOf(key: Text): Text | undefined;
  /** Helpers that are worth a row of their own when their lock is gone, e.g. a queue of waiters. */
  outlives?(helper: Text): boolean;
  /** Globs of the keys by which a listing finds locks whose name matches `pattern`, beside itself. */
  keysMatching?(pattern: Text): readonly Text[];
  /** The key of the lock that people call `name`, where they differ; the inverse of `nameOf`. */
  keyOf?(name: Text): Text;
  nameOf?(key: Text): Text | undefined;
  /**
   * Layouts with several holders, or whose grant is in a helper: the part of `holder`, as
   * `Holder.owner` shows it; without it the only one. Undefined: it holds nothing, or it is not
   * clear which of several is meant.
   */
  grantOf?(record: RedisRecord, holder: Text | undefined): RedisGrant | undefined;
  /** `holder` as in `grantOf`. */
  release(record: RedisRecord, decoded: Decoded, holder?: Text): RedisRelease;
  /** Layouts that keep something beyond its holder's death; undefined: nothing is left now. */
  leftovers?(record: RedisRecord): RedisLeftovers | undefined;
}

/** A convention as a conventions file describes it. */
export interface CustomRedis extends CustomDescription {
  readonly type: 'string' | 'hash';
  /** Hash fields that name the grant, where renewals change others. */
  readonly grantFields: readonly Text[] | undefined;
  /** Key of the fencing counter. */
  readonly fence: Template | undefined;
  /** What its library does for its waiters, in order. */
  readonly wake: readonly Wake[];
}

export type Wake =
  | { readonly publish: Template; readonly message: Template; readonly sharded: boolean }
  | { readonly push: Template; readonly value: Template; readonly ttlMs: number };
