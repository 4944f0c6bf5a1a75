/**
 * The facts that an audit reads from one Redis server with cheap commands. A denied command leaves
 * its fact unknown, and names the required permission.
 */
import type { Check, CommonFacts } from '../../../locks/audit/check.ts';
import type { Known } from '../../../base/domain/known.ts';
import type { LockSnapshot } from '../../../locks/model/lock.ts';
import type { Text } from '../../../base/domain/text.ts';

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
  /** The number of entries read. */
  readonly among: number;
}

/** A summary of repeated TIME samples. */
export interface RedisClock {
  readonly samples: number;
  readonly windowMs: number;
  /** The maximum round-trip time. */
  readonly roundTripMs: number;
  /** Server time minus local time, from the fastest round trip. */
  readonly offsetMs: number;
  /** How far the server clock moved relative to the local monotonic clock during the window. */
  readonly stepMs: number;
}

/** A lock with a short remaining TTL, polled briefly. */
export interface ShortLock {
  readonly name: Text;
  /** The highest TTL in any poll. */
  readonly maxMs: number;
  /** Whether the TTL increased, because the lock was renewed or reacquired. */
  readonly renewed: boolean;
}

/** A key that counts fencing tokens. */
export interface FenceKey {
  readonly key: Text;
  /** Undefined if the key never expires. */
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
  /** Whether the audit's connection uses TLS. */
  readonly encrypted: boolean;
  /** Fields of INFO by name. */
  readonly info: Known<ReadonlyMap<string, Text>>;
  /** The databases that have keys, such as `db0`. */
  readonly databases: Known<readonly string[]>;
  readonly settings: ReadonlyMap<AuditedSetting, Known<Text>>;
  readonly role: Known<'primary' | 'replica'>;
  /** It is a replica that is checked for what it would do as the primary. */
  readonly isStandby?: boolean;
  /** The slowest recent command, or `none` when the slow log is empty. */
  readonly slowest: Known<SlowCommand | 'none'>;
  /** Whether the default user is enabled without a password. */
  readonly openToAll: Known<boolean>;
  readonly clock: Known<RedisClock>;
  readonly shortLocks: Known<readonly ShortLock[]>;
  readonly fenceKeys: Known<readonly FenceKey[]>;
  /** All enabled users except the auditing account. */
  readonly users: Known<readonly UserRights[]>;
}

/** The counter names of Redisson and fencepost. */
const fenceName = /^redisson_lock_token:|\}:fence$/;

export function countersOf(locks: readonly LockSnapshot[]): readonly Text[] {
  return locks.flatMap(({ fence, helpers }) =>
    fence.kind === 'token' ? helpers.filter((key) => fenceName.test(key)) : [],
  );
}
