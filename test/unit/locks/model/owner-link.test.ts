/** Tests owner link templates and the escaping of server values in them. */
import { expect, test } from 'vitest';
import { UsageError } from '../../../../src/base/domain/errors.ts';
import type { Holder } from '../../../../src/locks/model/holder.ts';
import { known, unknown } from '../../../../src/base/domain/known.ts';
import { checkOwnerLink, fillOwnerLink } from '../../../../src/locks/model/owner-link.ts';
import { bytesToText, stringToText } from '../../../../src/base/domain/text.ts';

function holder(owner: string | Uint8Array, host?: string, pid?: number): Holder {
  return {
    owner: typeof owner === 'string' ? stringToText(owner) : bytesToText(owner),
    holds: 1,
    place:
      host === undefined
        ? unknown('the owner value contains no host name')
        : known({
            host: stringToText(host),
            ...(pid === undefined ? {} : { pid }),
            source: 'value',
          }),
  };
}
const link = (template: string) => ({ name: 'log', template });

test('percent-encodes host, PID and owner', () => {
  const filled = fillOwnerLink(
    link('https://logs/search?q={host}&pid={pid}#{owner}'),
    holder('a/b&c=#d é', 'batch-7', 41),
  );
  expect(filled).toEqual({
    name: 'log',
    url: 'https://logs/search?q=batch-7&pid=41#a%2Fb%26c%3D%23d%20%C3%A9',
  });
});

test('encodes non-text bytes and backslashes as raw bytes', () => {
  const bytes = Uint8Array.of(0xff, 0x0a, 0x5c, 0x7b);
  expect(fillOwnerLink(link('https://l/{owner}'), holder(bytes))).toEqual({
    name: 'log',
    url: 'https://l/%FF%0A%5C%7B',
  });
});

test('reports the missing value instead of a URL', () => {
  expect(fillOwnerLink(link('https://l/{host}'), holder('x'))).toEqual({
    name: 'log',
    missing: 'host',
  });
  expect(fillOwnerLink(link('https://l/{pid}'), holder('x', 'h'))).toEqual({
    name: 'log',
    missing: 'pid',
  });
  expect(fillOwnerLink(link('https://l/{owner}'), holder(''))).toEqual({
    name: 'log',
    missing: 'owner',
  });
});

test.each([
  ['ftp://l/{host}', 'not a valid HTTP or HTTPS URL'],
  ['javascript:alert(1)', 'not a valid HTTP or HTTPS URL'],
  ['https:///x', 'not a valid HTTP or HTTPS URL'],
  ['https://l/a b', 'not a valid HTTP or HTTPS URL'],
  ['https://{host}/x', 'in its host name'],
  ['https://l.{host}:80/x', 'in its host name'],
  ['https://l@evil/', 'in its host name'],
  ['https://l/{hots}', 'unknown placeholder {hots}'],
  ['https://l/{host', 'unknown placeholder {host'],
  ['https://l/}', 'unknown placeholder }'],
])('rejects %s', (template, told) => {
  const check = (): void => {
    checkOwnerLink(link(template));
  };
  expect(check).toThrow(UsageError);
  expect(check).toThrow(told);
});
