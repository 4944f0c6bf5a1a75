/** Tests extraction of the machine from time-based UUIDs. */
import { expect, test } from 'vitest';
import { machineOf, timeUuidHex } from '../../../../src/locks/conventions/time-uuid.ts';

test('reads the machine from a redis-py token', () => {
  // Dumped from a server while redis-py held its lock.
  const token = 'ec0eacc2edff11f192d602fc00000001';
  expect(machineOf(token)).toMatchObject({ value: { host: 'MAC 02:fc:00:00:00:01' } });
});

test('a random node ID gives an unknown machine', () => {
  expect(machineOf('ec0eacc2edff11f192d603fc00000001').kind).toBe('unknown');
  expect(machineOf('worker').kind).toBe('unknown');
});

test.each([
  ['5f1d3a2ab0c241eea1b20242ac120002', 'another version'],
  ['5f1d3a2ab0c211eec1b20242ac120002', 'another variant'],
  ['5f1d3a2ab0c215eea1b20242ac120002', 'a time far from ours'],
  ['5F1D3A2AB0C211EEA1B20242AC120002', 'capitals'],
])('rejects %s: %s', (token) => {
  expect(timeUuidHex.test(token)).toBe(false);
});
