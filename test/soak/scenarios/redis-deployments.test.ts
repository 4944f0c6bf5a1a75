/**
 * Tests Redis topologies with TLS, a password, client certificates, and the accounts in
 * docs/reference/redis.md.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { LabServer } from '../../../src/chaos/lab/lab.ts';
import { fencepost, type Ran } from '../../helpers/fencepost.ts';
import { accounts, onCluster, onSentinel } from '../../helpers/documented-accounts.ts';
import { useLab } from '../../helpers/servers.ts';
import { queryRedis } from '../../../src/systems/redis/lab/query.ts';

const names = ['lock:plain', 'order:1'];
const seeds = [
  ['SET', 'lock:plain', '9f31c0a7d2e84b5fa1c6', 'PX', '600000'],
  ['HSET', 'order:1', '6e1c2d34-0a1b-4c5d-8e9f-a0b1c2d3e4f5:51', '1'],
];
const unlocksLate = fileURLToPath(
  new URL('../../../scenarios/unlock-after-expiry.yaml', import.meta.url),
);

/** `readOnly` is the result of listing with only `+@read`. */
const deployments = [
  { system: 'redis-sentinel', members: 6, readOnly: 'lists' },
  { system: 'redis-cluster', members: 6, readOnly: 'refused' },
  { system: 'redis', members: 3, readOnly: 'lists' },
  { system: 'redlock', members: 5, readOnly: 'lists' },
] as const;

// One at a time: the workers of a run must finish their TLS handshakes within two seconds.
for (const { system, members, readOnly } of deployments) {
  describe(`${system} over TLS, with a password and accounts`, () => {
    const handle = useLab({ system, members, tls: true, options: { requirepass: 'lab' } });
    let folder: string;

    const isSentinel = ({ name }: LabServer): boolean => name.startsWith('sentinel');
    const holdingData = (): readonly LabServer[] =>
      handle.lab.servers.filter((server) => !isSentinel(server));
    const ask = ({ port }: LabServer, ...commands: readonly (readonly string[])[]) =>
      queryRedis(port, [['AUTH', 'lab'], ...commands], true);
    const asUser = (user: string): string => {
      const url = handle.target.replace('://', `://${user}@`);
      if (system !== 'redis-sentinel') return url;
      // A run requires more Sentinel permissions than discovery does, so it uses the default
      // user.
      const named = user === 'worker' ? 'default' : 'watcher';
      return `${url}&sentinel-user=${named}&sentinel-password-file=${join(folder, named)}`;
    };
    const run = (user: string, ...args: readonly string[]): Promise<Ran> =>
      fencepost([...args, '--target', asUser(user)], {
        FENCEPOST_PASSWORD: 'secret',
        XDG_STATE_HOME: folder,
      });
    const seed = async (): Promise<void> => {
      // In a Cluster, only the slot owner accepts each write. Replicas reject both.
      for (const server of holdingData()) await ask(server, ...seeds);
    };
    /** Returns and resets the ACL denials of all servers. */
    const refusals = async (): Promise<readonly string[]> => {
      const logs = handle.lab.servers.map(async (server) => {
        const log = await ask(server, ['ACL', 'LOG'], ['ACL', 'LOG', 'RESET']);
        return [...log.matchAll(/\r\nobject\r\n\$\d+\r\n(\S+)/g)].map(([, what = '']) => what);
      });
      return (await Promise.all(logs)).flat();
    };

    beforeAll(async () => {
      folder = mkdtempSync(join(tmpdir(), 'fencepost-deployed-'));
      writeFileSync(join(folder, 'watcher'), 'watched\n');
      writeFileSync(join(folder, 'default'), 'lab\n');
      const more = system === 'redis-cluster' ? onCluster : [];
      const watcher = ['ACL', 'SETUSER', 'watcher', 'on', '>watched', ...onSentinel];
      const users = [
        ...accounts.map((words) => [...words, ...more]),
        ['ACL', 'SETUSER', 'reader', 'on', '>secret', '~*', '&*', '+@read'],
        ['ACL', 'SETUSER', 'worker', 'on', '>secret', '~*', '&*', '+@all'],
      ];
      for (const server of handle.lab.servers) {
        const answer = await ask(server, ...(isSentinel(server) ? [watcher] : users));
        expect(answer).not.toMatch(/^-/m);
      }
      await seed();
      await refusals();
    });
    afterAll(() => {
      rmSync(folder, { recursive: true });
    });

    test('the inspector reads every lock without ACL denials but cannot release', async () => {
      const listed = await run('inspector', 'ls', '-o', 'name');
      expect(listed.stdout.split('\n').sort(), listed.stderr).toEqual(['', ...names]);
      for (const name of names) {
        const shown = await run('inspector', 'show', name, '--verbose', '--observe', '1s');
        expect(shown.code, shown.stderr).toBe(0);
        expect(shown.stdout).not.toMatch(
          /lacks permission|not allowed|NOPERM|(?:needs|grant) \+|warning/,
        );
      }
      expect(await refusals()).toEqual([]);
      const planned = await run('inspector', 'release', 'order:1', '--observe', 'off');
      expect([planned.code, planned.stdout]).toEqual([
        5,
        expect.stringContaining('account-may-release'),
      ]);
      await refusals();
    });

    test('the releaser releases locks without ACL denials', async () => {
      for (const name of names) {
        const shown = await run('releaser', 'show', name, '--observe', 'off', '-o', 'json');
        const expected = /"expectGrant": "([^"]+)"/.exec(shown.stdout)?.[1] ?? '';
        const overrides = ['no-renewal', 'owner-connection', 'not-many'].flatMap((guard) => [
          '--override',
          `${guard}=checked by hand`,
        ]);
        const bound = ['--expect', expected, '--confirm', name, '--observe', '1s'];
        const act = ['--execute', '--verify', '1s'];
        const done = await run('releaser', 'release', name, ...bound, ...overrides, ...act);
        expect(done.stdout, done.stderr).toMatch(/^released/);
        expect(done.code).toBe(0);
      }
      expect(await refusals()).toEqual([]);
      expect((await run('inspector', 'ls', '-o', 'name')).stdout).toBe('');
    });

    test('an account with only +@read lists locks or is rejected, and missing permissions are named', async () => {
      await seed();
      const listed = await run('reader', 'ls', '-o', 'name');
      if (readOnly === 'refused') {
        expect(listed.code).toBe(4);
        expect(listed.stderr).toContain('grant +cluster|slots');
        return;
      }
      expect(listed.stdout.split('\n').sort(), listed.stderr).toEqual(['', ...names]);
      const shown = await run('reader', 'show', 'order:1', '--observe', 'off');
      expect(shown.stdout).toMatch(/^ {2}server .*, primary/m);
      expect(shown.stdout).toContain('grant +client|list');
    });

    test('workers take locks through their proxies', async () => {
      const ran = await run('worker', 'run', unlocksLate, '--out', folder);
      expect(ran.code, ran.stdout + ran.stderr).toBe(0);
    });

    // This test must run last because `ask` presents no client certificate.
    test('presents a client certificate, and reports a missing one or a host name mismatch', async () => {
      for (const server of holdingData()) {
        expect(await ask(server, ['CONFIG', 'SET', 'tls-auth-clients', 'yes'])).toMatch(/OK.*OK/s);
      }
      const without = await run('inspector', 'ls', '-o', 'name');
      expect(without.code).toBe(4);
      expect(without.stderr).toContain('requires a client certificate (cert= and key=)');
      const ca = new URL(handle.target.replace(/^[^?]*/, 'x://x')).searchParams.get('ca') ?? '';
      const [cert, key] = ['cert.pem', 'key.pem'].map((name) => join(dirname(ca), name));
      const url = `${asUser('inspector')}&cert=${cert}&key=${key}&servername=`;
      const env = { FENCEPOST_PASSWORD: 'secret' };
      const listed = await fencepost(['ls', '-o', 'name', '--target', `${url}localhost`], env);
      expect(listed.stdout.split('\n').sort(), listed.stderr).toEqual(['', ...names]);
      const misnamed = await fencepost(['ls', '--target', `${url}redis.internal`], env);
      expect([misnamed.code, misnamed.stderr]).toEqual([
        4,
        expect.stringContaining('its certificate is for another host'),
      ]);
    });
  });
}
