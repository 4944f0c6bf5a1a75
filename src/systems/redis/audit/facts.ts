/**
 * What an audit reads of one Redis server, in one round of cheap commands. A command that was refused
 * leaves its fact unknown, with the permission that would answer it.
 */
import type { Check, CommonFacts } from '../../../audit/check.ts';
import type { Known } from '../../../domain/known.ts';
import type { Text } from '../../../domain/text.ts';

/** The settings that are read, each by its own CONFIG GET. */
export const auditedSettings = [
  'maxmemory',
  'maxmemory-policy',
  'min-replicas-to-write',
  'min-replicas-max-lag',
  'appendonly',
  'appendfsync',
  'timeout',
  'tcp-keepalive',
  'bind',
  'protected-mode',
  'slowlog-log-slower-than',
  'cluster-allow-reads-when-down',
  'cluster-require-full-coverage',
] as const;
export type AuditedSetting = (typeof auditedSettings)[number];

/** The slowest command that the slow log still has. */
export interface SlowCommand {
  readonly name: Text;
  readonly tookMs: number;
  /** Entries that were read. */
  readonly among: number;
}

/** What asking for the time a number of times showed. */
export interface RedisClock {
  readonly samples: number;
  readonly windowMs: number;
  /** Longest of the round trips. */
  readonly roundTripMs: number;
  /** The server's clock minus that of this machine, at the quickest round trip. */
  readonly offsetMs: number;
  /** How far the server's clock moved against this machine's monotonic one within the window. */
  readonly stepMs: number;
}

/** A lock with little time left, watched for a while. */
export interface ShortLock {
  readonly name: Text;
  /** The highest TTL in any poll. */
  readonly maxMs: number;
  /** Whether its time went up meanwhile: it was renewed or taken again, to no more than that. */
  readonly renewed: boolean;
}

/** A key that counts fencing tokens. */
export interface FenceKey {
  readonly key: Text;
  /** Undefined: it stays. */
  readonly ttlMs: number | undefined;
}

/** A user of the server, and which dangerous commands it may run. */
export interface UserRights {
  readonly user: Text;
  readonly may: readonly string[];
}

export type RedisCheck = Check<RedisFacts>;

export interface RedisFacts extends CommonFacts {
  readonly kind: 'redis';
  /** Whether our own connection is encrypted. */
  readonly encrypted: boolean;
  /** Fields of INFO by name. */
  readonly info: Known<ReadonlyMap<string, Text>>;
  readonly settings: ReadonlyMap<AuditedSetting, Known<Text>>;
  readonly role: Known<'primary' | 'replica'>;
  /** The slowest recent command, or `none` when the slow log is empty. */
  readonly slowest: Known<SlowCommand | 'none'>;
  /** Whether everybody who reaches the server is its default user without a password. */
  readonly openToAll: Known<boolean>;
  readonly clock: Known<RedisClock>;
  readonly shortLocks: Known<readonly ShortLock[]>;
  readonly fenceKeys: Known<readonly FenceKey[]>;
  /** Of all users that are switched on, but this account. */
  readonly users: Known<readonly UserRights[]>;
}

/** `standalone`, `cluster` or `sentinel`, from the fields of INFO. Valkey 8 renamed the field. */
export function serverMode(info: ReadonlyMap<string, string> | undefined): string | undefined {
  return info?.get('server_mode') ?? info?.get('redis_mode');
}
