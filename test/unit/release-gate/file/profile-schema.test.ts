import { describe, expect, test } from 'vitest';
import { suites, findCheck } from '../../../helpers/audit-checks.ts';
import { parseProfile } from '../../../../src/release-gate/file/profile-schema.ts';

const parse = (text: string) => parseProfile(text, 'p.yaml', suites);
const threshold = (id: string, name: string) => {
  const found = findCheck(id).thresholds?.find((one) => one.name === name);
  if (found === undefined) throw new Error(`${id} has no ${name}`);
  return found;
};

describe('a profile', () => {
  test('declares lock purposes and overrides thresholds in their own units', () => {
    const profile = parse(`version: 1
lease: 30s
thresholds:
  R02: { maxTtl: 2h }
  R05: { maxUsed: 70% }
  E13: { maxBehind: 50 }
  E14: { oldest: '3.4' }
  R21: { oldest: 7.0 }
locks:
  - { names: ['order:*'], purpose: correctness, fenceSource: sql-column, checkedBy: orders.last_fence }
  - { names: ['cache:*'], purpose: efficiency, fenceSource: none }
`);
    expect(profile.leaseMs).toBe(30_000);
    expect(profile.overrides.get(threshold('R02', 'maxTtl'))).toBe(7_200_000);
    expect(profile.overrides.get(threshold('R05', 'maxUsed'))).toBe(0.7);
    expect(profile.overrides.get(threshold('E13', 'maxBehind'))).toBe(50);
    expect(profile.overrides.get(threshold('E14', 'oldest'))).toBe(3004);
    expect(profile.overrides.get(threshold('R21', 'oldest'))).toBe(7000);
    expect(profile.groups.map(({ purpose, checkedBy }) => [purpose, checkedBy])).toEqual([
      ['correctness', 'orders.last_fence'],
      ['efficiency', undefined],
    ]);
  });

  test.each([
    ['thresholds:\n  R09: { x: 1 }', /p\.yaml:3:3: no configurable thresholds exist for "R09"/],
    ['thresholds:\n  R02: { maxTTL: 1h }', /p\.yaml:3:10: unknown threshold "maxTTL"/],
    ['thresholds:\n  R02: { maxTtl: 7 }', /p\.yaml:3:18: duration "7" has no unit/],
    ['thresholds:\n  R05: { maxUsed: 85 }', /p\.yaml:3:19: "85" is not a valid percentage/],
    ['thresholds:\n  R21: { oldest: new }', /p\.yaml:3:18: "new" is not a version/],
    ['locks: [{ names: [a], purpose: corectness, fenceSource: none }]', /cannot be "corectness"/],
    ['locks: [{ names: [a], purpose: efficiency }]', /"fenceSource" is missing/],
  ])('rejects %j with a specific error', (text, message) => {
    expect(() => parse(`version: 1\n${text}\n`)).toThrow(message);
  });
});
