import { expect, it } from 'vitest';
import { databaseOfGreeting, protocolOfRequest } from '../../../../src/chaos/network/protocols.ts';
import { proxyVariables } from '../../../../src/chaos/network/proxy-variables.ts';

const text = (bytes: string) => Buffer.from(bytes, 'latin1');
const hex = (digits: string) => Buffer.from(digits, 'hex');

it.each([
  ['redis', text('*1\r\n$4\r\nPING\r\n')],
  ['redis', text('FLUSHALL\r\n')],
  ['postgres', hex('0000000804d2162f')],
  ['postgres', hex('0000001300030000757365720073686f700000')],
  ['zookeeper', hex('0000002d000000000000000000000000')],
  ['etcd', text('POST /v3/kv/range HTTP/1.1\r\n')],
  ['mongodb', hex('3a0000000100000000000000dd070000')],
  ['http', text('GET /orders HTTP/1.1\r\n')],
  ['http2', text('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n')],
  ['tls', hex('1603010200010001fc0303')],
  [undefined, text('AMQP\0\0\t\x01')],
  [undefined, text('\0')],
])('recognizes %s', (protocol, bytes) => {
  expect(protocolOfRequest(bytes)).toBe(protocol);
});

it('tells the greeting of MySQL from that of a mail server', () => {
  expect(databaseOfGreeting(text('J\0\0\0\n8.4.3\0'))).toBe('mysql');
  expect(databaseOfGreeting(text('220 mail ESMTP\r\n'))).toBeUndefined();
});

it('empties a proxy that cannot be reached, and exempts the declared hosts from any other', () => {
  const env = { http_proxy: 'proxy.internal:3128', HTTPS_PROXY: 'http://other.internal:3128' };
  const exempt = 'localhost,127.0.0.1,api.example.com';
  expect(proxyVariables(env, ['proxy.internal:*'], ['api.example.com'])).toEqual({
    HTTPS_PROXY: '',
    no_proxy: exempt,
    NO_PROXY: exempt,
  });
});
