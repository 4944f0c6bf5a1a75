/** One run on a real engine, which requires root. The soak group `compose` has the rest. */
import { chownSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { useEngine } from '../helpers/compose-runs.ts';
import { composeFile } from '../helpers/container-engine.ts';

const redis = { extends: { file: composeFile('host'), service: 'host' }, image: 'localhost/redis' };
const project = {
  services: {
    primary: {
      ...redis,
      command: '/data/redis.conf',
      volumes: ['./data:/data'],
      networks: { default: { ipv4_address: '10.89.8.11' }, shared: {} },
    },
    replica: {
      ...redis,
      command: '--replicaof 10.89.8.11 6379 --repl-diskless-sync-delay 0',
      depends_on: ['primary'],
    },
    sentinel: {
      ...redis,
      command: '/config/sentinel.conf --sentinel',
      volumes: ['./config:/config'],
      depends_on: ['replica'],
    },
    web: { image: 'localhost/web', env_file: 'missing.env' },
  },
  networks: {
    default: { ipam: { config: [{ subnet: '10.89.8.0/24', ip_range: '10.89.8.128/25' }] } },
    shared: { external: true },
  },
};
const files = {
  'compose.yaml': JSON.stringify(project),
  'data/redis.conf': 'repl-diskless-sync-delay 0\n',
  'data/dump.rdb': 'a server that reads this does not start',
  'config/sentinel.conf':
    'sentinel monitor main 10.89.8.11 6379 1\nsentinel down-after-milliseconds main 4000\nsentinel failover-timeout main 8000\n',
};

describe.runIf(process.getuid?.() === 0)('an unedited Compose file', () => {
  const { expectIn, newFolder } = useEngine({ withAllServers: false });

  test('loses a lock with its primary, and its own files stay as they are', async () => {
    const folder = newFolder();
    for (const name of ['data', 'config']) mkdirSync(join(folder, name));
    for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
    for (const name of ['config', 'config/sentinel.conf']) chownSync(join(folder, name), 999, 999);

    const { cells, compose } = await expectIn(
      folder,
      0,
      'run',
      'primary-lost-unreplicated',
      '--compose',
      '.',
    );

    expect(cells).toMatchObject([{ outcome: 'passed', column: 'redis-sentinel' }]);
    expect(cells?.[0]?.main?.invariants).toContainEqual(
      expect.objectContaining({ invariant: 'mutual-exclusion:service', verdict: 'violated' }),
    );
    expect(compose?.notes.join()).toMatch(/"shared".*\/data .*Not started: web/);
    expect(readdirSync(join(folder, 'data')).sort()).toEqual(['dump.rdb', 'redis.conf']);
    for (const [name, text] of Object.entries(files))
      expect(readFileSync(join(folder, name), 'utf8')).toBe(text);
  });
});
