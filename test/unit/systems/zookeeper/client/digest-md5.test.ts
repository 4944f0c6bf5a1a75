import { expect, test } from 'vitest';
import { parseTarget } from '../../../../../src/systems/registry.ts';
import { answerChallenge } from '../../../../../src/systems/zookeeper/client/digest-md5.ts';

const login = {
  username: 'chris',
  password: 'secret',
  uri: 'imap/elwood.innosoft.com',
  clientNonce: 'OA6MHXh6VqTrRk',
};

test('reproduces the example of RFC 2831', () => {
  const answer = answerChallenge(
    'realm="elwood.innosoft.com",nonce="OA6MG9tEQGm2hh",qop="auth",algorithm=md5-sess,charset=utf-8',
    login,
  );
  expect(answer?.response).toContain('response=d388dad90d4bbd760a152321f2143af7');
  expect(answer?.serverProof).toBe('rspauth=ea40f60335c427b5527b84dbabcdfffd');
});

test.each(['', 'realm="a"', 'nonce="a",qop="auth-conf"'])(
  'rejects the challenge %j',
  (challenge) => {
    expect(answerChallenge(challenge, login)).toBeUndefined();
  },
);

test.each([
  ['GSSAPI', 'Kerberos (GSSAPI), which is not supported'],
  ['kerberos', 'Kerberos (GSSAPI), which is not supported'],
  ['plain', 'unknown mechanism'],
])('rejects sasl=%s', (mechanism, message) => {
  expect(() => parseTarget(`zk://a?sasl=${mechanism}`)).toThrow(message);
});
