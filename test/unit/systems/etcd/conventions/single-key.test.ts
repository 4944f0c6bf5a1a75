import { expect, test } from 'vitest';
import { pythonEtcd3 } from '../../../../../src/systems/etcd/conventions/single-key.ts';
import { parseText } from '../../../../../src/base/domain/text.ts';

test('shows an operator hold on a python-etcd3 lock verbatim', () => {
  const value = parseText('fencepost-hold:ann@ops-1:1f3a');
  const key = parseText('/locks/payroll');
  const revisions = { createRevision: 2n, modRevision: 3n, version: 2n, lease: 7n };
  const keys = [{ key, value, ...revisions }];
  const decoded = pythonEtcd3.decode({ system: 'etcd', name: key, keys });
  expect(decoded.holders).toMatchObject({ kind: 'known', value: [{ owner: value }] });
});
