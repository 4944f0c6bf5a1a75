import { expect, test } from 'vitest';
import { givenReason } from '../../src/on-call/commands/common/release-consent.ts';
import { fencepost } from '../helpers/fencepost.ts';
import { useLab } from '../helpers/servers.ts';

const redis = useLab({ system: 'redis' });

test.each([
  [['ls', '--target', 'ADDR,password=s3cretpw,ssl=False']],
  [['ls', '--target', 'redis://ADDR,password=s3cretpw,ssl=False']],
  [['ls', '--target', 'redis://ADDR,password=a@s3cretpw,ssl=False']],
  [['history', 'redis://:s3cretpw@ADDR', '--target', 'redis://ADDR', '-o', 'json']],
  [['audit', '--check', 'redis://:s3cretpw,x@ADDR', '--target', 'redis://ADDR']],
  [['check', 'redis-cli -a s3cretpw']],
  [['ls', '--password=s3cretpw']],
  [['ls', '-ps3cretpw']],
])('%j does not print the password', async (args) => {
  const address = new URL(redis.target).host;
  const { stdout, stderr } = await fencepost(args.map((arg) => arg.replace('ADDR', address)));
  expect(stdout + stderr).toContain('***');
  expect(stdout + stderr).not.toMatch(/s3cretpw/i);
});

test('a URL given as a pattern is rejected without printing the password', async () => {
  const url = redis.target.replace('://', '://:s3cretpw@');
  const { stdout, stderr, code } = await fencepost(['ls', url, '--target', redis.target]);
  expect(code).toBe(2);
  expect(stdout + stderr).not.toMatch(/s3cretpw/i);
});

test('the reason for a release is recorded without a password', () => {
  expect(givenReason('stuck on redis://:s3cretpw@example.com')).toBe(
    'stuck on redis://:***@example.com',
  );
});
