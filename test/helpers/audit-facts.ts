/** Audit facts for a healthy Redis server, with per-test overrides. */
import { checksOf } from './audit-checks.ts';
import type { RegisteredCheck } from '../../src/release-gate/audit/registry.ts';
import type { AuditFacts, LockSample } from '../../src/locks/audit/check.ts';
import { known, unknown, type Known } from '../../src/base/domain/known.ts';
import type { LockSnapshot } from '../../src/locks/model/lock.ts';
import {
  auditedSettings,
  type AuditedSetting,
  type RedisFacts,
} from '../../src/systems/redis/audit/facts.ts';
import type { LockGroup } from '../../src/locks/model/audit/profile.ts';
import { stringToText, type Text } from '../../src/base/domain/text.ts';

const soundInfo = {
  redis_version: '7.4.2',
  uptime_in_seconds: '86400',
  used_memory: '10000000',
  used_memory_rss: '12000000',
  maxmemory: '100000000',
  maxmemory_policy: 'noeviction',
  total_system_memory: '1000000000',
  aof_enabled: '1',
  latest_fork_usec: '900',
  total_forks: '3',
  evicted_keys: '0',
  role: 'master',
  connected_slaves: '2',
  db0: 'keys=4,expires=4,avg_ttl=9000',
};

const soundSettings: Readonly<Record<AuditedSetting, string>> = {
  maxmemory: '100000000',
  'maxmemory-policy': 'noeviction',
  'min-replicas-to-write': '1',
  'min-replicas-max-lag': '10',
  appendonly: 'yes',
  appendfsync: 'always',
  timeout: '0',
  'tcp-keepalive': '300',
  bind: '10.0.0.4',
  'protected-mode': 'no',
  'slowlog-log-slower-than': '10000',
  'cluster-allow-reads-when-down': 'no',
  'cluster-require-full-coverage': 'yes',
};

export const soundClock = {
  samples: 20,
  windowMs: 450,
  roundTripMs: 4,
  offsetMs: 12,
  stepMs: 1,
} as const;

export interface Changes {
  readonly info?: Readonly<Record<string, string>>;
  readonly settings?: Partial<Record<AuditedSetting, string>>;
  readonly redis?: Partial<RedisFacts>;
  readonly locks?: Known<LockSample>;
}

export function facts({
  info = {},
  settings = {},
  redis = {},
  locks,
}: Changes = {}): AuditFacts<RedisFacts> {
  const fields = Object.entries({ ...soundInfo, ...info }).map(([name, value]): [string, Text] => [
    name,
    stringToText(value),
  ]);
  const values = { ...soundSettings, ...settings };
  return {
    server: {
      kind: 'redis',
      server: '10.0.0.4:6379',
      at: '2026-12-01T10:00:00.000Z',
      encrypted: true,
      info: known(new Map(fields)),
      databases: known(fields.map(([name]) => name).filter((name) => /^db\d+$/.test(name))),
      settings: new Map(auditedSettings.map((name) => [name, known(stringToText(values[name]))])),
      role: known('primary'),
      slowest: known('none'),
      openToAll: known(false),
      clock: known(soundClock),
      shortLocks: known([{ name: stringToText('a'), maxMs: 600, renewed: false }]),
      fenceKeys: known([]),
      users: known([{ user: stringToText('app'), may: [] }]),
      account: known(stringToText('auditor')),
      mayWrite: known(false),
      ...redis,
    },
    locks: locks ?? lockSample([lock('a:lock', 9000)]),
  };
}

/** Facts as seen by an account without permissions. */
export function refusedFacts(): AuditFacts<RedisFacts> {
  const refused = unknown('it was refused (NOPERM)', 'grant +it');
  return facts({
    redis: {
      encrypted: false,
      info: refused,
      databases: refused,
      settings: new Map(auditedSettings.map((name) => [name, refused])),
      role: refused,
      slowest: refused,
      openToAll: refused,
      clock: refused,
      shortLocks: refused,
      fenceKeys: refused,
      users: refused,
      account: refused,
      mayWrite: refused,
    },
    locks: refused,
  });
}

export function lockSample(locks: readonly LockSnapshot[], complete = true): Known<LockSample> {
  return known({ locks, read: locks.length, others: 0, alike: [], complete });
}

/** A plain held lock; `ttlMs` undefined is a lock without a TTL. */
export function lock(name: string, ttlMs: number | undefined): LockSnapshot {
  const lease =
    ttlMs === undefined
      ? ({ kind: 'never' } as const)
      : ({ kind: 'ttl', ttlMs, grantedMs: unknown('the record does not say') } as const);
  return {
    ref: { name: stringToText(name) },
    state: ttlMs === undefined ? 'no-ttl' : 'held',
    recognition: {
      convention: 'plain',
      title: 'plain string',
      confidence: 'medium',
      candidates: [],
      forced: false,
    },
    mode: 'exclusive',
    holders: known([
      {
        owner: stringToText('web-3@10.0.3.7:3f9c2a77'),
        place: known({ host: stringToText('10.0.3.7'), source: 'value' }),
        holds: 1,
      },
    ]),
    lease,
    waiters: { kind: 'unknown', reason: 'not kept' },
    fence: { kind: 'token', token: 41n, source: 'counter' },
    heldForMs: unknown('not kept'),
    helpers: [],
    notes: [],
    identity: undefined,
    server: { endpoint: '10.0.0.4:6379', role: known('primary') },
  };
}

/** Declares a purpose for all locks, so that no check is unknown for lack of one. */
export const soundGroup: LockGroup = {
  names: ['*'],
  purpose: 'correctness',
  fenceSource: 'redis-counter',
  fenceIsOptional: true,
  checkedBy: 'orders.last_fence',
};

/** Returns the checks that query a server, excluding those that read only the profile. */
export function serverChecksOf(kind: string): readonly RegisteredCheck[] {
  return checksOf(kind).filter(
    ({ reads }) => !reads.every((source) => source.startsWith('the profile')),
  );
}
