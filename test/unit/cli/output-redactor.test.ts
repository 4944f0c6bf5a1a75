import { expect, test } from 'vitest';
import { outputRedactor } from '../../../src/cli/output-redactor.ts';
import { redactUrl } from '../../../src/base/domain/redact.ts';
import {
  escapeMarkdown,
  escapeXml,
  printable,
  shellQuote,
} from '../../../src/base/platform/terminal/escape.ts';
import { parseTarget } from '../../../src/systems/registry.ts';

test.each([
  'redis://app:s3c/"<\'\\ @ret@h:6379',
  'redis://s3cret@h',
  'redis://h?password=s3c&ret&db=1',
  'h:6379,password=s3c,ret,ssl=False',
  'h:6379,password=s3c@ret',
  'Server=h;Pwd="s3c;a=ret";Database=d',
  "host=h password='s3c ret' dbname=d",
  '{"host":"h","password":"s3cret"}',
  'spring.redis.password: s3cret',
  'REDISCLI_AUTH=s3cret\r',
  'redis-cli -h h -a s3cret',
  'etcdctl --user root:s3cret',
  'app:s3cret@h:6379',
  'app:s3cret@tcp(h)/d',
])('redacts %j in every output format', (pasted) => {
  const redactors = [outputRedactor([pasted], {}), outputRedactor([`--holder=${pasted}`], {})];
  for (const redact of redactors) {
    for (const format of [printable, shellQuote, escapeXml, escapeMarkdown, redactUrl]) {
      expect(redact(format(pasted))).not.toMatch(/s3c|ret/);
    }
    expect(JSON.parse(redact(JSON.stringify(pasted)))).not.toMatch(/s3c|ret/);
  }
});

test('redacts a password from the environment', () => {
  const redact = outputRedactor([], { FENCEPOST_CONFIG: 'h,pass=s3cret' });
  expect(redact('cannot read "h,pass=s3cret"')).toBe('cannot read "h,pass=***"');
});

test('leaves lock names and common words unchanged', () => {
  const names = ['lock:bob@example.com', 'reset:password:42', 'reset:password=42'];
  const redact = outputRedactor([...names, '--target', 'redis://:lock@h'], {});
  expect(names.map(redact)).toEqual(names);
});

test('a password setting is never resolved as a host name', () => {
  expect(() => parseTarget('redis+cluster://h:6379,password=s3cret')).toThrow(
    expect.objectContaining({ code: 'bad-target' }) as Error,
  );
});
