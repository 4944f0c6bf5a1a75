/** Checks of the server itself: its role and its version. */
import { versionNumber, versionWord, type Threshold } from '../../../locks/model/audit/profile.ts';
import { limit, type Limits } from '../../../locks/audit/check.ts';
import { either, inForm, judgeBy, reading } from '../../../locks/audit/readings.ts';
import { info } from './readings.ts';
import type { RedisCheck } from './facts.ts';

export const lockRole: RedisCheck = {
  id: 'R09',
  title: 'server role',
  severity: 'high',
  reads: ['ROLE (or INFO role)'],
  why: 'a replica cannot grant locks, and its data may be stale',
  fix: 'point the lock clients, and this audit, at the primary',
  judge: (facts) =>
    judgeBy(
      [either(reading('ROLE', facts.server.role, String), info(facts, 'role'))],
      ([role = '']) => ({
        ok: role === 'primary' || role === 'master',
        found: role === 'master' ? 'primary' : role,
        wanted: 'primary',
      }),
    ),
};

const oldest: Threshold = {
  name: 'oldest',
  unit: 'version',
  value: versionNumber('6.2'),
  about: 'minimum supported version; if set, it also applies to 7.0',
};

/** Versions below 6.2, and 7.0, are end-of-life. Valkey starts at 7.2. */
function ended(version: string, limits: Limits): boolean {
  const number = versionNumber(version);
  const given = limits.overrides?.get(oldest);
  if (given !== undefined) return number < given;
  return number < oldest.value || (number >= 7000 && number < 7002);
}

export const supportedVersion: RedisCheck = {
  id: 'R21',
  title: 'supported version',
  severity: 'med',
  reads: ['INFO redis_version, valkey_version'],
  why: 'an end-of-life version receives no fixes unless your distribution provides them',
  fix: 'upgrade to 7.2 or later, unless your distribution provides patches',
  thresholds: [oldest],
  judge: (facts, limits) =>
    judgeBy(
      [inForm(either(info(facts, 'valkey_version'), info(facts, 'redis_version')), /^\d+\.\d+/)],
      ([version = '']) => ({
        ok: !ended(version, limits),
        found: ended(version, limits) ? `${version} is end-of-life` : version,
        wanted: limits.overrides?.has(oldest)
          ? `${versionWord(limit(limits, oldest))} or later`
          : '7.2 or later (6.2 is also supported)',
      }),
    ),
};
