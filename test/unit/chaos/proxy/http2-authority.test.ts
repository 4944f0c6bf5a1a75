import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { expect, it } from 'vitest';
import { withValidAuthority } from '../../../../src/chaos/proxy/http2-authority.ts';

const literal = (text: string) => String.fromCharCode(text.length) + text;
const frame = (type: number, payload: string) =>
  String.fromCharCode(0, 0, payload.length, type, 4, 0, 0, 0, 1) + payload;
/** :method, :path, :authority and te. */
const headers = (authority: string) =>
  `\x83\x44${literal('/A')}\x41${literal(authority)}\x40${literal('te')}${literal('trailers')}`;
const invalid = '#initially=[127.0.0.1:2379]';
/** A call, data that looks like headers, and a call whose headers come from the table. */
const connection = (authority: string) =>
  Buffer.from(
    `PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n${frame(1, headers(authority))}${frame(0, headers(invalid))}${frame(1, '\x83\xc0\xbf\xbe')}`,
    'latin1',
  );

it.each([1, 10, 1000])('replaces only the authority, in chunks of %i bytes', async (size) => {
  const sent = connection(invalid);
  const chunks = Array.from({ length: Math.ceil(sent.length / size) }, (_, at) =>
    sent.subarray(at * size, (at + 1) * size),
  );
  expect(await buffer(withValidAuthority(Readable.from(chunks)))).toEqual(connection('etcd'));
});
