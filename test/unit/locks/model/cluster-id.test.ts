import { expect, test } from 'vitest';
import { groupId, isSameCluster } from '../../../../src/locks/model/cluster-id.ts';

const ids = ['c3', 'a1', 'f6', 'b2', 'e5', 'd4'].map((start) => start.padEnd(40, '0'));
const all = groupId('nodes', ids);

test('the group ID is independent of server order', () => {
  expect(groupId('nodes', ids.toReversed())).toBe(all);
  expect(all).toBe('nodes-a1000000.b2000000.c3000000.d4000000');
});

test.each(ids)('a group without %s is the same group', (gone) => {
  const left = groupId(
    'nodes',
    ids.filter((id) => id !== gone),
  );
  expect(isSameCluster(all, left)).toBe(true);
  expect(isSameCluster(left, all)).toBe(true);
});

test('different servers, a different group kind and an unknown ID do not match', () => {
  expect(isSameCluster(all, groupId('nodes', ['1'.repeat(40)]))).toBe(false);
  expect(isSameCluster(all, groupId('servers', ids))).toBe(false);
  expect(isSameCluster(all, undefined)).toBe(false);
  expect(isSameCluster('1a2b.3c4d', '1a2b.5e6f')).toBe(false);
});

test('a single server matches only by its full ID', () => {
  expect(isSameCluster('9f31', '9f31')).toBe(true);
  expect(isSameCluster('9f31', '9f32')).toBe(false);
});
