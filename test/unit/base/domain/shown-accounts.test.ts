import { describe, expect, test } from 'vitest';
import { redactSecrets, redactUrl } from '../../../../src/base/domain/redact.ts';
import { displayTarget, Secret } from '../../../../src/base/domain/target.ts';
import { isSameTarget } from '../../../../src/locks/lineage.ts';
import { parseTarget } from '../../../../src/systems/registry.ts';

const schemes = ['redis', 'rediss', 'redis+cluster', 'redlock', 'etcd', 'etcds', 'zk'];

describe('URL userinfo without a colon', () => {
  test('is redacted in every displayed form because it may be a password', () => {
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

  test('is shown as the username if a password is supplied separately', () => {
    const target = parseTarget('etcd://app@host');
    const shown = displayTarget({ ...target, password: new Secret('pw') });
    expect(shown).toBe('etcd://app:***@host:2379');
    expect(redactSecrets(`cannot reach ${shown}`)).toBe(`cannot reach ${shown}`);
  });

  test('is not redacted if it is the USER placeholder', () => {
    expect(redactSecrets('write etcd://USER@host:port')).toBe('write etcd://USER@host:port');
  });
});

test('parses redacted credentials as absent', () => {
  const { username, password } = parseTarget('redis://app:***@host');
  expect([username, password]).toEqual(['app', undefined]);
  expect(parseTarget('redis://***@host').username).toBeUndefined();
});

test('target equality ignores the account but not the server', () => {
  expect(isSameTarget('redis://app:***@a:6379', 'redis://a:6379')).toBe(true);
  expect(isSameTarget('redis://app:***@a:6379', 'redis://app:***@b:6379')).toBe(false);
});
