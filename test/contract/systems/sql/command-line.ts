/** The commands of an operator, on one database and with a release log of their own. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import type { ChainLink } from '../../../../src/locks/model/holder.ts';
import type { ListSummary } from '../../../../src/on-call/reports/list.ts';
import type { StuckDiagnosis } from '../../../../src/on-call/reports/stuck.ts';
import { fencepost } from '../../../helpers/fencepost.ts';

interface Listing {
  readonly locks: readonly {
    readonly name: string;
    readonly expectGrant: string;
    readonly chain?: readonly ChainLink[];
    readonly diagnosis?: StuckDiagnosis;
  }[];
  readonly summary: ListSummary;
}

export function operatorOf(url: string) {
  const folder = mkdtempSync(join(tmpdir(), 'fencepost-sql-'));
  onTestFinished(() => {
    rmSync(folder, { recursive: true });
  });
  const env = { XDG_STATE_HOME: folder, XDG_CONFIG_HOME: folder, FENCEPOST_TARGET: url };
  const run = (...args: string[]) => fencepost(args, env);
  return {
    folder,
    run,
    ls: async (...args: string[]) => {
      const { code, stdout, stderr } = await run('ls', '-o', 'json', ...args);
      expect(code, stderr).toBe(0);
      return { ...(JSON.parse(stdout) as Listing), stderr };
    },
    /** As a script does it: with the listed token, and an override for each of `guards`. */
    async release(lock: Listing['locks'][number] | undefined, guards: string[], ...more: string[]) {
      const { name = '', expectGrant: token = '' } = lock ?? {};
      const { code, stdout, stderr } = await run(
        ...['release', name, '--execute', '--expect', token, '--confirm', name, '--verify', '0s'],
        ...guards.flatMap((guard) => ['--override', `${guard}=its process was stopped`]),
        ...more,
      );
      expect(code, stdout + stderr).toBe(0);
      return stdout;
    },
  };
}

export const sessionGuards = ['owner-connection', 'session-may-hold-newer-grant'];
