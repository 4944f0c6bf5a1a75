import fc from 'fast-check';
import { expect, test } from 'vitest';
import { MessageReader, writeMessage } from '../../../../../src/systems/etcd/client/protobuf.ts';
import { textToBytes } from '../../../../../src/domain/text.ts';

const int64 = fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n });

test('numbers of 64 bits and byte strings are read as they were written', () => {
  fc.assert(
    fc.property(int64, fc.uint8Array({ minLength: 1 }), (number, bytes) => {
      const message = new MessageReader(writeMessage({ 1: number, 2: bytes }));
      if (number !== 0n) expect([message.next(), message.int64()]).toEqual([1, number]);
      expect(message.next()).toBe(2);
      expect(textToBytes(message.text())).toEqual(bytes);
      expect(message.next()).toBe(0);
    }),
  );
});

test('a message inside of another one ends where its own bytes end', () => {
  const inner = writeMessage({ 1: 300, 9: -1n });
  const message = new MessageReader(writeMessage({ 2: inner, 3: true }));
  expect(message.next()).toBe(2);
  const fields = message.message((one) => {
    const first = [one.next(), one.number()];
    expect(one.next()).toBe(9);
    one.skip();
    return [...first, one.next()];
  });
  expect(fields).toEqual([1, 300, 0]);
  expect([message.next(), message.number()]).toEqual([3, 1]);
});

test('fields that only a newer server knows are passed over, whatever their type', () => {
  const fixed = Buffer.from([(4 << 3) | 1, 1, 2, 3, 4, 5, 6, 7, 8, (5 << 3) | 5, 1, 2, 3, 4]);
  const known = writeMessage({ 6: 7 });
  const message = new MessageReader(Buffer.concat([fixed, writeMessage({ 2: fixed }), known]));
  for (const field of [4, 5, 2]) {
    expect(message.next()).toBe(field);
    message.skip();
  }
  expect([message.next(), message.number()]).toEqual([6, 7]);
});

test('a message that is cut off is an error, not a shorter message', () => {
  const whole = writeMessage({ 1: Buffer.from('jobs/1') });
  const message = new MessageReader(whole.subarray(0, -1));
  expect(message.next()).toBe(1);
  expect(() => message.text()).toThrow('ends in the middle');
});
