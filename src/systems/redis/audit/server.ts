/** Checks of the server itself: its role and its version. */
import { versionNumber, versionWord, type Threshold } from '../../../domain/audit/profile.ts';
import { limit, type Limits } from '../../../audit/check.ts';
import { either, inForm, judgeBy, reading } from '../../../audit/readings.ts';
import { info } from './readings.ts';
import type { RedisCheck } from './facts.ts';

export const lockRole: RedisCheck = {
  id: 'R09',
  title: 'role of the server',
  severity: 'high',
  reads: ['ROLE (or INFO role)'],
  why: 'a replica is behind its primary and takes no locks: what it says of them may be over',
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
  about: 'oldest version that somebody keeps up; given, it also speaks for 7.0',
};

/** Release lines that upstream has ended: below 6.2, and 7.0. Valkey began at 7.2. */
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
  why: 'an ended release line gets no fixes, unless your distribution carries them over',
  fix: 'upgrade to 7.2 or later (or allow it knowingly, where a distribution patches it)',
  thresholds: [oldest],
  judge: (facts, limits) =>
    judgeBy(
      [inForm(either(info(facts, 'valkey_version'), info(facts, 'redis_version')), /^\d+\.\d+/)],
      ([version = '']) => ({
        ok: !ended(version, limits),
        found: ended(version, limits)
          ? `${version}, which upstream has ended; a server does not tell whether its distribution patches it`
          : version,
        wanted: limits.overrides?.has(oldest)
          ? `${versionWord(limit(limits, oldest))} or later`
          : '6.2, or 7.2 and later',
      }),
    ),
};
