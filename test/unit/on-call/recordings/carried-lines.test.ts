import { expect, test } from 'vitest';
import { parseText } from '../../../../src/base/domain/text.ts';
import { CarriedLines } from '../../../../src/on-call/recordings/carried-lines.ts';

test('many short holds do not displace a lock that is still held', () => {
  const carried = new CarriedLines();
  const owner = parseText('worker-1');
  const base = { target: 'redis://a', at: '', atMs: 0, convention: 'plain', afterGap: false };
  const freed = { kind: 'freed', oldOwner: owner, oldFence: undefined, ended: 'unknown' } as const;
  for (let id = 0; id <= 12_000; id++) {
    const lock = parseText(`lock:${id}`);
    carried.keep({ ...base, lock, kind: 'taken', owner, fence: undefined }, `taken ${id}`);
    if (id > 0) carried.keep({ ...base, lock, ...freed }, `freed ${id}`);
  }
  expect(carried.lines()).toHaveLength(1001);
  expect(carried.lines().slice(-2)).toEqual(['freed 12000', 'taken 0']);
});
