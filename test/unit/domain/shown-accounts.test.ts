import { describe, expect, test } from 'vitest';
import { redactSecrets, redactUrl } from '../../../src/domain/redact.ts';
import { displayTarget, Secret } from '../../../src/domain/target.ts';
import { isSameTarget } from '../../../src/locks/recordings/recording-format.ts';
import { parseTarget } from '../../../src/systems/registry.ts';

const schemes = ['redis', 'rediss', 'redis+cluster', 'redlock', 'etcd', 'etcds', 'zk'];

describe('a word alone before the @ of a URL, which may be a password', () => {
  test('is in no form of a target that people see', () => {
    for (const scheme of schemes) {
      const url = `${scheme}://s3cret@host`;
      const shown = [displayTarget(parseTarget(url)), redactUrl(url), redactSecrets(`at "${url}"`)];
      for (const text of shown) {
        expect(text).toContain('://***@host');
        expect(text).not.toContain('s3cret');
      }
    }
    expect(redactUrl('postgres://s3cret@db/shop')).toBe('postgres://***@db/shop');
  });

  test('is a user name once a password was given, wherever that came from', () => {
    const target = parseTarget('etcd://app@host');
    const shown = displayTarget({ ...target, password: new Secret('pw') });
    expect(shown).toBe('etcd://app:***@host:2379');
    expect(redactSecrets(`cannot reach ${shown}`)).toBe(`cannot reach ${shown}`);
  });

  test('stays in our own hints, where it says what belongs there', () => {
    expect(redactSecrets('write etcd://USER@host:port')).toBe('write etcd://USER@host:port');
  });
});

test('the URL of a message can be typed again: what it hides counts as not given', () => {
  const { username, password } = parseTarget('redis://app:***@host');
  expect([username, password]).toEqual(['app', undefined]);
  expect(parseTarget('redis://***@host').username).toBeUndefined();
});

test('two accounts see the same target, and another server is another', () => {
  expect(isSameTarget('redis://app:***@a:6379', 'redis://a:6379')).toBe(true);
  expect(isSameTarget('redis://app:***@a:6379', 'redis://app:***@b:6379')).toBe(false);
});
