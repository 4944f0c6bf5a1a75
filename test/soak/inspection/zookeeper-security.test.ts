/** Scenarios and application tests on ZooKeeper servers that require TLS or SASL. */
import { describe, expect, test } from 'vitest';
import { parseTarget } from '../../../src/systems/registry.ts';
import { memberRole } from '../../../src/systems/zookeeper/faults/membership.ts';
import { allSavedText, expectExit, fixture, mailer } from '../../helpers/app-harness.ts';
import { fencepost } from '../../helpers/fencepost.ts';
import { scratchFolder } from '../../helpers/app-harness.ts';
import { useLab } from '../../helpers/servers.ts';

describe('a server that requires SASL', () => {
  const lab = useLab({
    system: 'zookeeper',
    tls: true,
    options: {
      'sasl-user': 'app',
      'sasl-password': 's3cret-word',
      sessionRequireClientSASLAuth: 'true',
    },
  });
  const env = { FENCEPOST_PASSWORD: 's3cret-word' };

  test.each([['ls'], ['show', '/lock'], ['audit']])(
    '%s names the remedy for a digest login',
    async (...args) => {
      const ran = await fencepost(
        [...args, '--target', lab.target.replace('&sasl=digest-md5', '')],
        env,
      );
      expect(ran.code, ran.stderr).toBe(4);
      expect(ran.stderr).toContain('add sasl=digest-md5');
    },
  );

  test('a worker logs in again after it reconnects', async () => {
    const out = scratchFolder();
    const ran = await fencepost(
      ['run', 'reconnect-within-session', '--target', lab.target, '--out', out],
      env,
    );
    expect(ran.code, ran.stdout + ran.stderr).toBe(0);
    expect(allSavedText(out)).not.toContain(env.FENCEPOST_PASSWORD);
  });
});

describe('an ensemble with TLS', () => {
  const lab = useLab({ system: 'zookeeper', members: 3, tls: true });

  test('reports the roles of its members', async () => {
    const target = parseTarget(lab.target);
    const roles = await Promise.all(
      target.endpoints.map((member) => memberRole(target, member, 10_000)),
    );
    expect(roles.toSorted()).toEqual(['follower', 'follower', 'leader']);
  });

  test('does not offer SASL', async () => {
    const ran = await fencepost([
      'ls',
      '--target',
      `${lab.target.replace('//', '//app:pw@')}&sasl=digest-md5`,
    ]);
    expect(ran.code).toBe(4);
    expect(ran.stderr).toContain('Kerberos (GSSAPI) is not supported');
  });

  test('serves an application test', async () => {
    const app = { command: [process.execPath, fixture('zookeeper-queue.js')] };
    const spec = mailer('', { app, lock: { system: 'zookeeper', name: '/jobs/mail' } });
    const report = await expectExit(0, spec, '--target', lab.target, '--max-pairs', '1');
    expect(report.trials.map(({ outcome }) => outcome)).toContain('passed');
  });
});
