/**
 * Lists the checks that each test file makes pass and fail on real servers. The last test in each
 * file verifies its row. test/unit/release-gate/audit/fixtures.test.ts verifies that every check is listed.
 */
const redis =
  'R01 R02 R03 R04 R05 R06 R07 R08 R09 R10 R11 R12 R13 R14 R15 R16 R17 R18 R19 R20 R22 X02 X03';
const sql = 'Q01 Q02 Q03 Q04 Q05 Q06 Q07 Q08';
const names = 'N01 N02 N03 N04 N05 N06';

export const fixtures = {
  'redis/audit': { pass: redis, fail: redis },
  'redis/audit-keys': { pass: names, fail: names },
  'redis-topologies/audit': {
    pass: 'C01 C02 C03 C04 C05 K01 K02 K03 K04 K05 K06 S01 S02 S03 S04 S05',
    fail: 'C01 C02 C03 C04 C05 K01 K02 K03 K04 K05 K06 S01 S02 S03 S04 S05',
  },
  'etcd/audit': {
    pass: 'E01 E02 E05 E06 E07 E08 E09 E10 E12 E13 E15 E17',
    fail: 'E01 E05 E06 E07 E08 E09 E12 E15 E17',
  },
  'zookeeper/audit': {
    pass: 'Z01 Z02 Z03 Z04 Z05 Z06 Z07 Z08 Z09 Z10 Z11 Z12 Z13 Z14 Z15 Z16',
    fail: 'Z01 Z02 Z03 Z04 Z05 Z06 Z07 Z08 Z09 Z10 Z11 Z12 Z13 Z14 Z15 Z16',
  },
  'sql/audit': { pass: sql, fail: sql },
  /** States that require a threshold override, a profile, users, or two clusters in one target. */
  'audit-edges': {
    pass: 'E03 E04 E11 E14 E16 R21 R23 X01',
    fail: 'E02 E03 E04 E10 E11 E13 E14 E16 R21 R23 X01',
  },
} as const;

export type FixtureFile = keyof typeof fixtures;
