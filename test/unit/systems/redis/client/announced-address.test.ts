import { expect, test } from 'vitest';
import { TargetError } from '../../../../../src/base/domain/errors.ts';
import { explainAnnounced } from '../../../../../src/systems/redis/client/announced-address.ts';
import { parseStoredTarget } from '../../../../../src/systems/registry.ts';

const refused = new TargetError('connection refused', { code: 'target-unreachable' });
const target = parseStoredTarget('redis+sentinel://sentinel.example.com:26379/mymaster');

test('an announced server that cannot be reached may have failed, or be behind NAT', () => {
  const { message } = explainAnnounced(refused, target, { host: 'redis.example.com', port: 6379 });
  expect(message).toMatch(/during a failover, try again later.*nat=redis\.example\.com:6379~/);
});

test('an address of the URL gets no such advice', () => {
  const endpoint = { host: 'sentinel.example.com', port: 26379 };
  expect(explainAnnounced(refused, target, endpoint)).toBe(refused);
});
