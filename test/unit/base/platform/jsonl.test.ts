import { Readable } from 'node:stream';
import { expect, test, vi } from 'vitest';
import { formatLine, readLines } from '../../../../src/base/platform/jsonl.ts';
import { parseJson } from '../../../../src/base/domain/json.ts';

async function read(
  chunks: readonly Buffer[],
  strictUtf8: boolean,
  onTruncated = vi.fn<() => void>(),
): Promise<unknown[]> {
  const invalidLine = (number: number): Error => new Error(`line ${number}`);
  const options = { maxLineMib: 1, strictUtf8, invalidLine, onTruncated };
  const records: unknown[] = [];
  for await (const { text } of readLines(Readable.from(chunks), options))
    records.push(parseJson(text));
  return records;
}

test('joins split characters and reports a truncated last line', async () => {
  const bytes = Buffer.from(`${formatLine({ name: '锁', fence: 2n ** 63n })}12`);
  const onTruncated = vi.fn<() => void>();
  const chunks = [...bytes].map((byte) => Buffer.of(byte));
  expect(await read(chunks, true, onTruncated)).toEqual([
    { name: '锁', fence: '9223372036854775808' },
  ]);
  expect(onTruncated).toHaveBeenCalledOnce();
});

test('rejects invalid UTF-8 only in strict mode', async () => {
  const chunks = [Buffer.from('1\n'), Buffer.of(0xff, 10), Buffer.from('3\n')];
  await expect(read(chunks, true)).rejects.toThrow('line 2');
  expect(await read(chunks, false)).toEqual([1, undefined, 3]);
});
