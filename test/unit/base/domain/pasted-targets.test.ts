/** Connection strings of client libraries. Nothing here connects. */
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { clientVariableHints } from '../../../../src/cli/client-variables.ts';
import { targetFlag } from '../../../../src/cli/target-options.ts';
import { UsageError } from '../../../../src/base/domain/errors.ts';
import { urlWithoutPassword } from '../../../../src/base/domain/full-url.ts';
import { parseTargetUrl } from '../../../../src/base/domain/parse-target.ts';
import { parseTarget } from '../../../../src/systems/registry.ts';

/** The stored form of the URL, or the error with its hint. */
function outcome(text: string): string {
  try {
    return urlWithoutPassword(parseTarget(text));
  } catch (error) {
    if (error instanceof UsageError) return `error: ${error.message} ${error.hint ?? ''}`;
    throw error;
  }
}

test.each([
  ['valkey://h', 'redis://h:6379'],
  ['VALKEYS://h', 'rediss://h:6379'],
  ['zookeeper://a:2181, b/app?sessionTimeoutMs=5', 'zk://a:2181,b:2181/app'],
  ['etcd3+https://h?dial-timeout=2s', 'etcds://h:2379'],
  ['redis-sentinel://h:26379/0#main', 'redis+sentinel://h:26379/main'],
  ['redis-sentinel://h/2?sentinelMasterId=main', 'redis+sentinel://h:26379/main/2'],
  ['redis+sentinel://h/main?db=2', 'redis+sentinel://h:26379/main/2'],
  ['redis-cluster://h?db=2', 'redis+cluster://h:6379/2'],
  ['redis://h/0?socket_timeout=5&health_check_interval=30', 'redis://h:6379/0'],
  ['redis://h?ssl=True&user=me&password=x', 'rediss://me@h:6379'],
  ['rediss://h?ssl_cert_reqs=CERT_NONE&ssl_check_hostname=false', 'rediss://h:6379?verify=none'],
  ['rediss://h?ssl_cert_reqs=required&ssl_ca_certs=ca.pem', 'rediss://h:6379?ca=ca.pem'],
  [' "redis://h:1"\r', 'redis://h:1'],
])('%j means %s', (text, url) => {
  expect(outcome(text)).toBe(url);
  expect(outcome(url)).toBe(url);
});

test.each([
  ['http://h1:2379,http://h2:2379', 'etcd://h1:2379,h2:2379'],
  ['https://h1:2379, https://h2:2379/', 'etcds://h1:2379,h2:2379'],
  ['etcd://http://h:1', 'etcd://h:1'],
  ['h1:2181,h2:2181/app', 'zk://h1:2181,h2:2181/app'],
  ['tcp://h:6379', 'redis://h:6379'],
  ['h:6380,password=x,ssl=True,defaultDatabase=2', 'rediss://h:6380/2'],
  ['a:26379,b:26379,serviceName=main', 'redis+sentinel://a:26379,b:26379/main'],
  ['sentinel://a:1;sentinel://b:2', 'redis+sentinel://a:1,b:2/PRIMARY_NAME'],
])('%s is corrected to %s', (text, url) => {
  expect(outcome(text)).toContain(`did you mean ${url}?`);
  expect(outcome(url)).toBe(url);
});

test.each([
  ['unix:///run/redis.sock', 'Unix sockets are not supported'],
  ['redis+socket:///run/redis.sock', 'Unix sockets are not supported'],
  ['redis://h/1?db=2', 'two different databases'],
  ['redis://h?db=1&database=2', 'conflicting values for the database'],
  ['redis://h?db=one', 'use a database number'],
  ['rediss://h?ssl=false', 'conflicting values for TLS'],
  ['redis://:a@h?password=b', 'conflicting values for the password'],
  ['redis+sentinel://h/a#b', 'exactly one primary'],
  ['redis://h?keyPrefix=app', 'unknown option "keyPrefix"'],
])('%s is rejected', (text, message) => {
  expect(outcome(text)).toContain(message);
});

test('a scheme can declare a JDBC alias', () => {
  const scheme = { kind: 'db', name: 'db', aliases: ['jdbc:db'], defaultPort: 1, options: [] };
  expect(parseTargetUrl('jdbc:db://h/app', [scheme])).toMatchObject({ kind: 'db', path: 'app' });
});

test.each([
  ['REDIS_URL', 'redis://:secret@h', '"$REDIS_URL"'],
  ['ETCDCTL_ENDPOINTS', 'https://a:1,https://b:2', 'etcds://a:1,b:2'],
  ['ZOOKEEPER_CONNECT', 'a:1/app', 'zk://a:1/app'],
])('%s is suggested in a valid form', (name, value, argument) => {
  expect(clientVariableHints({ [name]: value })).toEqual([
    `to use ${name}, add --target ${argument}`,
  ]);
});

test('a suggested command asks for a password that was a query option', () => {
  const options = { target: ['valkey://h?password=x&db=2'], connectTimeout: 1500, timeout: 5000 };
  expect(targetFlag(options)).toEqual(['--target', 'redis://h:6379/2', '--ask-password']);
});

const marks = [':', '/', '?', '#', '@', ' ', '%', '&', '=', ',', ';', '"', '\n', '1'];
const starts = fc.constantFrom(
  '',
  'redis://',
  ' valkeys://',
  'redis-sentinel://',
  'zookeeper://',
  'http://',
  'unix://',
  'jdbc:mysql://',
);
const runs = { seed: 1, numRuns: 3000 };

test('any text gives a usage error, or a target that can be stored and read again', () => {
  const unit = fc.constantFrom(...marks, 'h', 'h:1', '[::1]', '?db=2', '&ssl=true', '%2F', 'é');
  fc.assert(
    fc.property(starts, fc.string({ unit, maxLength: 6 }), (start, rest) => {
      const url = outcome(start + rest);
      if (!url.startsWith('error: ')) expect(outcome(url)).toBe(url);
    }),
    runs,
  );
});

test('no part of a password is in an error or a stored URL', () => {
  const places = fc.constantFrom(
    'me:$@h',
    ':$@h/0#main',
    'h?password=$',
    'h/0?password=$&db=0',
    'h:1,password=$,ssl=True',
  );
  const password = fc.string({
    unit: fc.constantFrom('Z', ...marks.map((mark) => `${mark}Z`), ...marks),
  });
  fc.assert(
    fc.property(starts, places, password, (start, place, secret) => {
      expect(outcome(start + place.replace('$', secret))).not.toContain('Z');
    }),
    runs,
  );
});
