import { expect, test } from 'vitest';
import { fencepost } from '../helpers/fencepost.ts';
import { useLab } from '../helpers/servers.ts';
import { deadPort } from '../helpers/tcp.ts';

const zookeeper = useLab({ system: 'zookeeper' });
const word = 's3cret';

test('userinfo without a colon is masked in target and usage errors', async () => {
  const schemes = ['redis', 'rediss', 'redis+sentinel', 'redis+cluster', 'redlock', 'etcd', 'zk'];
  const urls = schemes.map((scheme) => `${scheme}://${word}@127.0.0.1:${deadPort}`);
  const complaints = [
    ...urls.map((url) => ['ls', '--target', url, '--connect-timeout', '300ms']),
    ['ls', '--target', `postgres://${word}@127.0.0.1,127.0.0.2/shop`],
    ['ls', '--output', `etcd://${word}@127.0.0.1`],
    [`redis://${word}@127.0.0.1`],
  ];
  for (const args of complaints) {
    const { stdout, stderr, code } = await fencepost(args);
    expect([2, 4]).toContain(code);
    expect(stderr).toContain('://***@');
    expect(stdout + stderr).not.toContain(word);
  }
});

test('userinfo without a colon is not printed for a server without authentication', async () => {
  const url = zookeeper.target.replace('://', `://${word}@`);
  for (const args of [
    ['ls', '-o', 'json'],
    ['release', '/locks/none', '--observe', '3s'],
    ['audit', '-o', 'json'],
    ['context', 'test', '--target', url],
  ]) {
    const { stdout, stderr } = await fencepost([...args, '--target', url]);
    expect(stdout + stderr).not.toContain(word);
    expect(stdout + stderr).toMatch(/./);
  }
});
