/** Each account of the manual works for its job, and passes the audit. The tests run in order. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { fencepost, type Ran } from '../../../helpers/fencepost.ts';
import {
  startStaging,
  type Staging,
  type StagingKind,
  type StagingOptions,
} from '../../../helpers/staging.ts';
import { setUpAccounts, type AccountSetup } from './account-setups.ts';

interface Checked {
  readonly id: string;
  readonly state: string;
}

interface Tested {
  readonly hidden: number;
  readonly outOfReach: readonly string[];
  readonly releaseChecks: readonly { readonly result: string }[];
}

export function describeAccounts(kind: StagingKind, options: StagingOptions = {}): void {
  describe(`the documented accounts on ${kind} ${JSON.stringify(options)}`, () => {
    let staging: Staging;
    let setup: AccountSetup;
    beforeAll(async () => {
      staging = await startStaging(kind, options);
      setup = await setUpAccounts(kind, staging);
    }, 900_000);
    afterAll(async () => {
      setup.close?.();
      await staging.stop();
    });

    const password = { env: 'FENCEPOST_PASSWORD' };
    const targetOf = (user: string): string => staging.target.replace('fencepost@', `${user}@`);
    const run = (...args: string[]): Promise<Ran> =>
      fencepost([...args, '-o', 'json'], { ...staging.env, FENCEPOST_PASSWORD: 'secret' });
    const runAs = (user: string, ...args: string[]): Promise<Ran> =>
      run(...args, '--target', targetOf(user));

    async function audit(user: string, ...args: string[]): Promise<Ran & { checks: Checked[] }> {
      const profile = join(staging.folder, 'profile.yaml');
      const { fenceSource } = setup;
      const group = { names: ['*'], purpose: 'correctness', fenceSource, checkedBy: 'job.fence' };
      // New members have too few samples of their disks for the default.
      const thresholds = { E04: { minSamples: 1 }, Z13: { minSamples: 1 } };
      writeFileSync(profile, JSON.stringify({ version: 1, thresholds, locks: [group] }));
      const ran = await runAs(user, 'audit', '--profile', profile, ...args);
      expect(ran.stdout, ran.stderr).not.toBe('');
      return { ...ran, checks: (JSON.parse(ran.stdout) as { checks: Checked[] }).checks };
    }

    async function testContext(user: string, releaser?: string): Promise<Tested> {
      const release = releaser === undefined ? undefined : { username: releaser, password };
      const context = { target: targetOf(user), password, release };
      const config = staging.writeConfig({ ...context, chaos: undefined, servers: undefined });
      const { code, stdout, stderr } = await run('context', 'test', '--config', config);
      expect(code, stderr).toBe(0);
      return (JSON.parse(stdout) as { contexts: [Tested] }).contexts[0];
    }

    test('the auditor can evaluate every check, and the accounts pass', async () => {
      const { checks } = await audit(setup.auditor);
      expect(checks.filter(({ state }) => state === 'unknown')).toEqual([]);
      const access = await audit(setup.auditor, '--check', setup.accessChecks.join(','));
      expect(access.code, access.stdout).toBe(0);
      expect(access.checks.map(({ state }) => state)).not.toContain('not-applicable');
    });

    test('X03 finds write access that is limited to the locks', async () => {
      expect(await audit(setup.limitedWriter, '--check', 'X03')).toMatchObject({ code: 1 });
    });

    test('the inspector can inspect, but not release', async () => {
      const listed = await runAs('inspector', 'ls', `${setup.lock}*`);
      expect(listed.code, listed.stderr).toBe(0);
      expect(listed.stdout).toContain(setup.lock);
      expect(await runAs('inspector', 'history', setup.lock)).toMatchObject({ code: 0 });
      const planned = await runAs('inspector', 'release', setup.lock, '--observe', 'off');
      expect(planned.code).toBe(5);
      expect(await testContext('inspector')).toMatchObject({
        locks: 1,
        probe: { capabilities: { release: { can: false }, hold: { can: false } } },
      });
      expect(await testContext('inspector', 'releaser')).toMatchObject({
        releaser: { may: { release: { can: true } } },
        releaseChecks: [{ lock: setup.lock, result: 'ok' }],
      });
    });

    test('context test says what an account can do that is limited to some keys', async () => {
      await setup.addForeignLock();
      await setup.addReadOnlyLock();
      const tested = await testContext(setup.limitedWriter);
      expect(tested).toMatchObject({ locks: 2 });
      expect(tested.hidden + tested.outOfReach.length).toBeGreaterThan(0);
      expect(tested.releaseChecks.map(({ result }) => result).sort()).toEqual(['denied', 'ok']);
      expect(await setup.isHeld()).toBe(true);
    });

    test('the releaser can release, and the free lock does not fail X01', async () => {
      const release = ['release', setup.lock, '--observe', 'off'];
      const shown = await runAs('inspector', 'show', setup.lock, '--observe', 'off');
      const grant = /"expectGrant": "([^"]+)"/.exec(shown.stdout)?.[1] ?? '';
      const overrides = ['no-renewal', 'owner-connection'].map(
        (guard) => `--override=${guard}=a test`,
      );
      const bound = ['--expect', grant, '--confirm', setup.lock, '--execute', '--verify', '100ms'];
      const done = await runAs('releaser', ...release, ...bound, ...overrides);
      expect(done.code, done.stdout + done.stderr).toBe(0);
      expect(await setup.isHeld()).toBe(false);
      expect((await audit(setup.auditor, '--check', 'X01')).checks).toMatchObject([
        { state: 'pass' },
      ]);
    });
  });
}
