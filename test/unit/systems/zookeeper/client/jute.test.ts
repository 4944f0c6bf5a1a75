import { describe, expect, test } from 'vitest';
import {
  juteFrames,
  JuteReader,
  JuteWriter,
} from '../../../../../src/systems/zookeeper/client/jute.ts';

const frame = new JuteWriter()
  .int(-7)
  .long(2n ** 63n)
  .bool(true)
  .string('é')
  .frame();

describe('jute', () => {
  test('round-trips strings and numbers beyond 2^53', () => {
    const reader = new JuteReader(
      new JuteWriter()
        .int(-7)
        .long(-(2n ** 62n))
        .string('é')
        .frame(),
    );
    expect([reader.int(), reader.long(), reader.string()]).toEqual([-7, -(2n ** 62n), 'é']);
  });

  test('reads a null string as empty', () => {
    expect(new JuteReader(new JuteWriter().int(-1).frame()).string()).toBe('');
  });

  test('reassembles frames at every split position', () => {
    const stream = Buffer.concat([frame, frame]);
    for (let cut = 0; cut <= stream.length; cut += 1) {
      const frames = juteFrames();
      const pushed = [stream.subarray(0, cut), stream.subarray(cut)].map((one) => frames.push(one));
      expect(pushed.flat()).toEqual([frame, frame]);
    }
  });

  test('rejects a frame that ends inside a value', () => {
    const reader = new JuteReader(new JuteWriter().int(100).frame());
    expect(() => reader.bytes()).toThrow(RangeError);
  });
});
