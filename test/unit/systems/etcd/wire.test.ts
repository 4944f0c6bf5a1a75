import { expect, test } from 'vitest';
import { etcdWire } from '../../../../src/systems/etcd/client/lock-calls.ts';
import { EtcdCodec } from '../../../../src/systems/etcd/app/wire.ts';

const field = (number: number, bytes: readonly number[]) => [
  (number << 3) | 2,
  bytes.length,
  ...bytes,
];
const key = (name: string) => field(1, [...Buffer.from(name)]);
const frame = (...bytes: number[]) => Buffer.of(0, 0, 0, 0, bytes.length, ...bytes);
const txn = '/etcdserverpb.KV/Txn';

test('finds the keys of both branches and of nested transactions', () => {
  const put = (name: string) => field(2, field(2, key(name)));
  const sent = new EtcdCodec(txn).fromClient(frame(...put('a'), ...field(3, field(4, put('b')))));
  expect(sent).toMatchObject([{ request: { records: ['a', 'b'] } }]);
});

test('reads the name of a Lock request, which etcd3 does not define', () => {
  const sent = new EtcdCodec('/v3lockpb.Lock/Lock').fromClient(frame(...key('job'), 0x10, 0x7f));
  expect(sent).toMatchObject([{ request: { records: ['job/'], blocking: true } }]);
});

test('keeps every bit of a lease ID', () => {
  const codec = new EtcdCodec('/etcdserverpb.Lease/LeaseGrant');
  codec.fromClient(frame());
  const received = codec.fromServer(frame(0x10, ...Buffer.alloc(8, 0xff), 0x7f, 0x18, 5));
  const session = { id: 2n ** 63n - 1n, timeoutMs: 5000 };
  expect(received).toMatchObject([{ completed: [[{}, { session }]] }]);
});

test.each([
  ['confirm', field(2, field(1, key('a')))],
  ['acquire', field(2, field(2, key('a')))],
  ['release', field(2, field(3, key('a')))],
  [undefined, []],
  [undefined, [0x12, 0x7f]],
])('classifies a transaction as %s', (action, bytes) => {
  expect(etcdWire.requestAction({ path: txn, bytes: frame(...bytes) })).toBe(action);
});
