/** Tests target URL parsing, validation and password redaction. */
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { FencepostError } from '../../../../src/base/domain/errors.ts';
import { urlWithoutPassword } from '../../../../src/base/domain/full-url.ts';
import { displayTarget } from '../../../../src/base/domain/target.ts';
import { redactUrl } from '../../../../src/base/domain/redact.ts';
import { parseTarget } from '../../../../src/systems/registry.ts';

function refusal(url: string): FencepostError {
  try {
    parseTarget(url);
  } catch (error) {
    if (error instanceof FencepostError) return error;
    throw error;
  }
  throw new Error(`"${url}" was accepted`);
}

describe('a target URL', () => {
  test('of a database file is not supported', () => {
    for (const url of ['sql:file.db', 'sql://me:secret@db/app']) {
      const error = refusal(url);
      expect(error).toMatchObject({ code: 'target-not-supported', exitCode: 2 });
      expect(error.message).not.toContain('secret');
    }
  });

  test('decodes a percent-encoded username and password', () => {
    const target = parseTarget('redis://me%40x:p%2Fa%3Fb%23c%40d%25@host:6380/2');
    expect(target.username).toBe('me@x');
    expect(target.password?.reveal()).toBe('p/a?b#c@d%');
    expect(target.endpoints).toEqual([{ host: 'host', port: 6380 }]);
    expect(target.path).toBe('2');
  });

  test('may contain an unescaped @ in its password', () => {
    expect(parseTarget('redis://me:p@ss@host').password?.reveal()).toBe('p@ss');
  });

  test('is rejected if its password contains an unescaped /, ? or #', () => {
    for (const password of ['12/34', '12?34', '12#34', '1/@2', 'a/b', '/']) {
      const { message, hint } = refusal(`redis://me:${password}@host:6379/0`);
      expect(message).toBe('"redis://me:***@host:6379/0" has a character that must be escaped');
      expect(hint).toContain('%2F');
    }
  });

  test('reports an invalid escape without revealing the password', () => {
    expect(refusal('redis://me:100%@host').message).toBe(
      '"redis://me:***@host" has an invalid %-escape',
    );
  });

  test('accepts Sentinel credentials only with a Sentinel scheme', () => {
    const url = 'redis+sentinel://me@a,b/main?sentinel-user=w&sentinel-password-file=%2Frun%2Fs';
    const target = parseTarget(url);
    expect(target.options).toEqual({ 'sentinel-user': 'w', 'sentinel-password-file': '/run/s' });
    expect(parseTarget(urlWithoutPassword(target))).toEqual(target);
    expect(refusal('redis://a?sentinel-user=w').hint).toContain('redis+sentinel://');
  });

  test('is rejected if it lists a Redlock server twice', () => {
    const { message, hint } = refusal('redlock://:pw@10.0.0.4,10.0.0.5,10.0.0.4:6379');
    expect(message).toBe(
      '"redlock://:***@10.0.0.4,10.0.0.5,10.0.0.4:6379" names 10.0.0.4:6379 twice',
    );
    expect(hint).toContain('independent');
    expect(parseTarget('redlock://10.0.0.4:1,10.0.0.4:2').endpoints).toHaveLength(2);
  });

  test.each([
    ['localhost:6379', 'did you mean redis://localhost:6379?'],
    ['a:2379,b:2379', 'did you mean etcd://a:2379,b:2379?'],
    ['http://localhost:2379/', 'did you mean etcd://localhost:2379?'],
    ['[::1]:2181', 'did you mean zk://[::1]:2181?'],
    ['localhost:26379', 'did you mean redis+sentinel://localhost:26379/PRIMARY_NAME?'],
    ['localhost:80', 'use one of redis://'],
    ['a:6379,b:6379', 'use one of redis://'],
    ['me:12345:6379', 'use one of redis://'],
  ])('%s gets a scheme hint based on its port', (url, hint) => {
    expect(refusal(url).message).toContain('is not a target URL');
    expect(refusal(url).hint).toContain(hint);
  });

  test.each([
    'redis://a:1,etcd://b:2',
    'zk://a/locks,zk://b/locks',
    'etcd://a:1 etcd://b:2',
    'redis+sentinel://a/main,rediss+cluster://b',
  ])('%s is rejected as multiple targets', (urls) => {
    expect(refusal(urls).message).toContain('contains several targets');
    expect(refusal(urls).hint).toContain('--target URL --target URL');
  });

  test('is rejected if its host contains spaces or control characters', () => {
    expect(refusal('redis://a b').message).toContain('has no valid host');
    expect(refusal('redis://a\u001b[31mb').message).toContain('has no valid host');
  });

  test('round-trips through its displayed form, except for password and options', () => {
    const target = parseTarget('zk://me:secret@a,[::1]:2182/ch%40root/%3Fx?admin=8081');
    const shown = displayTarget(target);
    expect(shown).toBe('zk://me:***@a:2181,[::1]:2182/ch%40root/%3Fx');
    expect(parseTarget(shown)).toEqual({ ...target, password: undefined, options: {} });
  });
});

test('a stored URL preserves everything except the password', () => {
  const target = parseTarget('rediss://me:secret@a:1/3?ca=%2Fx%40y%26z&servername=n');
  const stored = urlWithoutPassword(target);
  expect(stored).not.toContain('secret');
  expect(parseTarget(stored)).toEqual({ ...target, password: undefined });
});

describe('a URL in a message', () => {
  test('hides the password even if the URL is malformed', () => {
    const shown: Readonly<Record<string, string>> = {
      'redis://me:secret@host:6379/0': 'redis://me:***@host:6379/0',
      'redis://:secret@host': 'redis://:***@host',
      'redis://me@host': 'redis://***@host',
      'redis://me:sec ret@host': 'redis://me:***@host',
      'redis://me:a@b:c@host': 'redis://me:***@host',
      'redis://sec/ret@host': 'redis://***@host',
      'me:secret@host:6379': '***:***@host:6379',
      'secret@host': '***@host',
      'redis:/me:secret@host': '***:***@host',
      'redis://me:secret': 'redis://me:***',
      'me:secret': 'me:***',
      'redis://host?password=secret': 'redis://host?***',
      'redis://me:secret@host?password=secret#secret': 'redis://me:***@host?***',
      'postgres://me:secret@host/db': 'postgres://me:***@host/db',
      'redis://[::1]:6379/0': 'redis://[::1]:6379/0',
      'etcd://a:1,b:2,c': 'etcd://a:1,b:2,c',
      'localhost:6379': 'localhost:6379',
    };
    for (const [url, form] of Object.entries(shown)) expect(redactUrl(url)).toBe(form);
  });

  test('contains no part of an arbitrary password', () => {
    const password = fc.array(fc.constantFrom('Z', ':', '/', '?', '#', '@', ' ', '%', '\n'), {
      minLength: 1,
    });
    const around = fc.constantFrom('redis://me:', 'redis://:', 'REDIS://me:', 'me:', ':', '');
    fc.assert(
      fc.property(around, password, (before, chars) => {
        const url = `${before}${chars.join('')}@host`;
        expect(redactUrl(url)).not.toContain('Z');
        try {
          parseTarget(url);
        } catch (error) {
          expect(String(error)).not.toContain('Z');
        }
      }),
    );
  });
});
