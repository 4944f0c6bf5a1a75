import { expect, test } from 'vitest';
import { known } from '../../../../../src/base/domain/known.ts';
import { parseText } from '../../../../../src/base/domain/text.ts';
import { neverAborted } from '../../../../../src/base/domain/waiting.ts';
import { withFieldTtls } from '../../../../../src/systems/redis/backend/field-ttls.ts';
import { toRecord } from '../../../../../src/systems/redis/backend/page.ts';

test.each([
  ['every field expires', [5000, 9000], 9000],
  ['one field stays', [5000, -1], undefined],
  ['the server lacks HPTTL', new Error('ERR unknown command'), undefined],
])('the TTL of a hash if %s', async (_case, reply, ttlMs) => {
  const fields = ['a', '1', 'b', '1'].map((word) => Buffer.from(word));
  const hash = toRecord(parseText('lock:a'), 'hash', -1, fields, known(0));
  const sender = { sendAll: () => Promise.resolve([reply]) };
  const [record] = await withFieldTtls(sender, [hash], { signal: neverAborted() });
  expect(record?.ttlMs).toBe(ttlMs);
});
