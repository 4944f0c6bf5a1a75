/** Tests validation of `config.yaml`. */
import { expect, test } from 'vitest';
import { parseContexts } from '../../../../src/cli/config/contexts-schema.ts';
import { InputFileError } from '../../../../src/base/domain/errors.ts';
import { parseTarget } from '../../../../src/systems/registry.ts';

function refusal(body: string): string {
  try {
    parseContexts(`version: 1\ncontexts:\n${body}`, 'c.yaml');
  } catch (error) {
    if (!(error instanceof InputFileError)) throw error;
    return `${error.message} (${error.hint ?? ''})`;
  }
  throw new Error('the file was accepted');
}

test.each([
  [
    '  a: { target: "redis://h", convention: [x] }',
    /^c.yaml:3:\d+: unknown key "convention".*conventions/,
  ],
  [
    '  a: { target: "redis://u:secret@h" }',
    /^c.yaml:3:\d+: the URL contains a password, .*password: \{ env/,
  ],
  ['  a: { target: "http://h" }', /^c.yaml:3:\d+: /],
  ['  a: {}', /^c.yaml:3:\d+: "target" is missing/],
  ['  a/b: { target: "redis://h" }', /^c.yaml:3:3: "a\/b" is not a valid context name/],
  [
    '  a: { target: "redis://h", password: secret }',
    /^c.yaml:3:\d+: "password" must name a source/,
  ],
  ['  a: { target: "http://u:secret@h" }', /^c.yaml:3:\d+: /],
  ['  a: { target: "redis://h", conventions: [] }', /^c.yaml:3:\d+: /],
  [
    '  a: { target: "redis://h", password: { command: secret, env: X } }',
    /"password" must name a source/,
  ],
  ['  a: { target: "redis://h", release: { password: { env: X } } }', /"username" is missing/],
  ['  a: { target: "redis://h", chaos: yes-please }', /"chaos" cannot be "yes-please".*allowed/],
  [
    '  a: { target: "redis://h", ownerLinks: { l: "https://{host}/" } }',
    /^c.yaml:3:\d+: .*has a placeholder or an @ in its host name/,
  ],
  [
    '  a: { target: "redis://h" }\ncurrent: b',
    /^c.yaml:4:\d+: the current context "b" is not defined/,
  ],
])('rejects %s with a specific error that reveals no password', (body, told) => {
  expect(refusal(body)).toMatch(told);
  expect(refusal(body)).not.toContain('secret');
});

test.each([
  ['redis://h?admin=8080', {}],
  ['postgres://u@h/shop?admin=off&sslmode=require', { sslmode: 'require' }],
  ['zk://h?admin=8080', { admin: '8080' }],
])('a stored context with %s opens, and only ZooKeeper keeps admin=', (url, options) => {
  const { byName } = parseContexts(`version: 1\ncontexts:\n  a: { target: "${url}" }`, 'c.yaml');
  expect(byName.get('a')?.target.options).toEqual(options);
});

test('admin= is refused in a new URL of another system', () => {
  expect(() => parseTarget('redis://h?admin=8080')).toThrow('unknown option "admin"');
});
