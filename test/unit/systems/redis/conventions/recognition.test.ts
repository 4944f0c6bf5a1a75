/** Tests the convention, confidence and candidates recognized for Redis strings. */
import { describe, expect, test } from 'vitest';
import { recognize } from '../../../../../src/systems/redis/conventions/recognize.ts';
import { ConventionSet } from '../../../../../src/locks/conventions/convention-set.ts';
import { redisConventions } from '../../../../../src/systems/redis/conventions/built-in.ts';
import { known } from '../../../../../src/base/domain/known.ts';
import { parseText } from '../../../../../src/base/domain/text.ts';
import type { RedisRecord } from '../../../../../src/systems/redis/conventions/types.ts';

const conventions = new ConventionSet([], redisConventions);
const { isLockName } = conventions;
const uuid = '6e1c2d34-0a1b-4c5d-8e9f-a0b1c2d3e4f5';
const uuid1 = '5f1d3a2ab0c211eea1b20242ac120002';

function string(key: string, value: string): RedisRecord {
  return {
    system: 'redis',
    key: parseText(key),
    type: 'string',
    ttlMs: 30_000,
    value: parseText(value),
    siblings: new Map(),
    serverTimeMs: known(1_796_181_887_309),
  };
}

function verdict(key: string, value: string): readonly unknown[] | undefined {
  const found = recognize(string(key, value), isLockName, conventions);
  return found && [found.convention.id, found.confidence, ...found.candidates];
}

describe('recognition by value', () => {
  test.each([
    [`ADDED:2030-01-01T00:00:00.000Z@node-1:${uuid}`, ['shedlock-redis', 'high']],
    ['NODE-1_4242_0123456789abcdef0123456789abcdef', ['distributed-lock-mutex', 'high']],
    ['AAECAwQFBgcICQoLDA0ODw==', ['redsync', 'medium']],
    ['AAECAwQFBgcICQoLDA0ODw', ['bsm-redislock', 'medium']],
    ['AAECAwQFBgcICQoLDA0ODw{"host":"a"}', ['bsm-redislock', 'medium']],
    ['AAECAwQFBgcICQoLDA0ODwABCDEFGH', ['bsm-redislock', 'low', 'plain']],
    [uuid1, ['redis-py', 'medium']],
    ['0123456789abcdef0123456789abcdef', ['node-redlock', 'low', 'plain']],
    // Valid UUIDv1 version and variant, but dated in the year 3211, so treated as random.
    ['5f1d3a2ab0c215eea1b20242ac120002', ['node-redlock', 'low', 'plain']],
    [uuid, ['uuid-string', 'low', 'redlock-rb', 'aioredlock', 'plain']],
  ])('%s', (value, expected) => {
    expect(verdict('job', value)).toEqual(expected);
  });

  test('an ordinary value is not recognized', () => {
    for (const value of ['worker', '17', '{"a":1}', 'true', '2026-12-02T04:10:00Z']) {
      expect(verdict('job', value)).toBeUndefined();
    }
  });
});

describe('recognition by key and value', () => {
  test.each([
    ['redlock:invoice', uuid, ['redlock-net', 'medium', 'pottery']],
    ['{hangfire}:job', uuid, ['hangfire', 'high']],
    [
      'registry:inbox',
      uuid,
      ['uuid-string', 'low', 'spring-integration', 'redlock-rb', 'aioredlock', 'plain'],
    ],
    ['redbeat::lock', uuid1, ['redbeat', 'high']],
    ['orders:7', 'fencepost-hold:ann@ops-1:1f3a', ['plain', 'high']],
    ['qo_task_a-1', uuid1, ['celery-once', 'medium', 'redis-py']],
    ['bull:mail:7:lock', `${uuid}:0`, ['bullmq', 'high']],
    ['queues:mail:7:lock', `${uuid}:0`, ['bullmq', 'medium']],
    ['lock:import', 'AAECAwQFBgcICQoLDA0ODxAR', ['python-redis-lock', 'high']],
    ['lock:UpdateReport-[7]', 'true', ['resque-lock', 'high']],
    ['resque:lock:UpdateReport-[7]', 'true', ['resque-lock', 'high']],
    ['app-cache-deploy', 'aB3dE5fG7hI9jK1L', ['laravel', 'medium']],
    ['app-cache-deploy', 's:16:"aB3dE5fG7hI9jK1L";', ['laravel', 'medium']],
    ['app-laravel_unique_job:App\\Jobs\\Mail:7', 'aB3dE5fG7hI9jK1L', ['laravel', 'high']],
    [
      'app-framework/schedule-0123456789abcdef0123456789abcdef01234567',
      'aB3dE5fG7hI9jK1L',
      ['laravel', 'high'],
    ],
    [`cache:framework/schedule-${'0a'.repeat(20)}`, 'b:1;', ['laravel', 'high']],
    ['throttle:mail3', 'aB3dE5fG7hI9jK1LmN2o', ['laravel', 'low', 'plain']],
  ])('%s → %s', (key, value, expected) => {
    expect(verdict(key, value)).toEqual(expected);
  });
});

describe('recognition by a lock-like name, with matching libraries as candidates', () => {
  test.each([
    ['lock:import', 'worker', ['plain', 'medium', 'python-redis-lock']],
    ['report:lock', '7a02be10c4d14f6b', ['plain', 'medium']],
    ['job-lock', uuid, ['plain', 'medium', 'uuid-string', 'redlock-rb', 'aioredlock']],
    ['lock:count', '17', ['plain', 'low']],
  ])('%s → %s', (key, value, expected) => {
    expect(verdict(key, value)).toEqual(expected);
  });
});
