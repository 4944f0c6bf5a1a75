/** The client side of SASL DIGEST-MD5 (RFC 2831), for authentication only (`qop=auth`). */
import { createHash } from 'node:crypto';

interface DigestLogin {
  readonly username: string;
  readonly password: string;
  readonly uri: string;
  readonly clientNonce: string;
}

interface DigestAnswer {
  readonly response: string;
  /** The reply of a server that knows the password. */
  readonly serverProof: string;
}

const nonceCount = '00000001';
const maxChallengeLength = 2048;

/** Undefined if the text is not a DIGEST-MD5 challenge that allows `qop=auth`. */
export function answerChallenge(
  challenge: string,
  { username, password, uri, clientNonce }: DigestLogin,
): DigestAnswer | undefined {
  if (challenge.length > maxChallengeLength) return undefined;
  const { nonce, realm = '', qop = 'auth' } = parseDirectives(challenge);
  if (nonce === undefined || !qop.split(/\s*,\s*/).includes('auth')) return undefined;
  const secret = md5(encode(username), ':', encode(realm), ':', encode(password));
  const key = md5(secret, `:${nonce}:${clientNonce}`).toString('hex');
  const sign = (method: string): string =>
    md5(
      `${key}:${nonce}:${nonceCount}:${clientNonce}:auth:`,
      md5(`${method}:${uri}`).toString('hex'),
    ).toString('hex');
  const quoted = Object.entries({
    username,
    realm,
    nonce,
    cnonce: clientNonce,
    'digest-uri': uri,
  }).map(([name, value]) => `${name}="${value.replace(/["\\]/g, '\\$&')}"`);
  return {
    response: `charset=utf-8,${quoted.join(',')},nc=${nonceCount},qop=auth,response=${sign('AUTHENTICATE')}`,
    serverProof: `rspauth=${sign('')}`,
  };
}

function parseDirectives(text: string): Readonly<Record<string, string>> {
  return Object.fromEntries(
    [...text.matchAll(/([\w-]+)=(?:"((?:[^"\\]|\\.)*)"|([^,]*))/g)].map(
      ([, name = '', quoted, bare = '']) => [name, quoted?.replace(/\\(.)/g, '$1') ?? bare],
    ),
  );
}

/** The RFC hashes a value as ISO 8859-1 if that can represent it. */
function encode(text: string): Buffer {
  return Buffer.from(text, /[\u{100}-\u{10ffff}]/u.test(text) ? 'utf8' : 'latin1');
}

function md5(...parts: readonly (string | Buffer)[]): Buffer {
  return parts.reduce((hash, part) => hash.update(part), createHash('md5')).digest();
}
