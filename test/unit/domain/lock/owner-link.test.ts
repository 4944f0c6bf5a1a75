/** Links to an owner: what a template may be, and that no value of a server gets out of its place. */
import { expect, test } from 'vitest';
import { UsageError } from '../../../../src/domain/errors.ts';
import type { Holder } from '../../../../src/domain/lock/holder.ts';
import { known, unknown } from '../../../../src/domain/known.ts';
import { checkOwnerLink, fillOwnerLink } from '../../../../src/domain/lock/owner-link.ts';
import { bytesToText, stringToText } from '../../../../src/domain/text.ts';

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

test('host, pid and owner go into the link, percent-encoded', () => {
  const filled = fillOwnerLink(
    link('https://logs/search?q={host}&pid={pid}#{owner}'),
    holder('a/b&c=#d é', 'batch-7', 41),
  );
  expect(filled).toEqual({
    name: 'log',
    url: 'https://logs/search?q=batch-7&pid=41#a%2Fb%26c%3D%23d%20%C3%A9',
  });
});

test('bytes that are no text go in as the bytes they are, and so does a backslash', () => {
  const bytes = Uint8Array.of(0xff, 0x0a, 0x5c, 0x7b);
  expect(fillOwnerLink(link('https://l/{owner}'), holder(bytes))).toEqual({
    name: 'log',
    url: 'https://l/%FF%0A%5C%7B',
  });
});

test('a link whose value is not known is none, and says which', () => {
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
])('%s is refused', (template, told) => {
  const check = (): void => {
    checkOwnerLink(link(template));
  };
  expect(check).toThrow(UsageError);
  expect(check).toThrow(told);
});
