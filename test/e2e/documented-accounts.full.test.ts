import { beforeAll, describe, expect, test } from 'vitest';
import { inspectorRights } from '../../src/systems/redis/client/missing-rights.ts';
import { fencepost, type Ran } from '../helpers/fencepost.ts';
import { accounts } from '../helpers/documented-accounts.ts';
import { redisDo, redisPort } from '../helpers/redis.ts';
import { useLab } from '../helpers/servers.ts';

const redis = useLab({ system: 'redis' });
const uuid = '6e1c2d34-0a1b-4c5d-8e9f-a0b1c2d3e4f5:51';

beforeAll(async () => {
  await redisDo(
    redis,
    ...accounts,
    ['SET', 'lock:plain', '9f31c0a7d2e84b5fa1c6'],
    ['HSET', 'order:1', uuid, '1'],
    ['PEXPIRE', 'order:1', '600000'],
  );
});

function at(user: string): string {
  return `redis://${user}:secret@127.0.0.1:${redisPort(redis)}`;
}

/** Returns the raw ACL LOG reply. `*0` means that the log is empty. */
async function refusals(): Promise<readonly string[]> {
  return redisDo(redis, ['ACL', 'LOG']);
}

/** Extracts the `--expect` token from the output of `show` or a plan. */
function tokenIn({ stdout }: Ran): string {
  return /"expect(?:Grant)?": "([^"]+)"/.exec(stdout)?.[1] ?? '';
}

describe('the accounts of docs/reference/redis.md', () => {
  test('are an inspector, a releaser and an auditor', () => {
    expect(accounts.map(([, , name]) => name)).toEqual(['inspector', 'releaser', 'auditor']);
    expect(accounts[0]?.join(' ')).toContain(inspectorRights);
  });

  test('the inspector reads everything without ACL denials but cannot release', async () => {
    const target = ['--target', at('inspector')];
    const listed = await fencepost(['ls', '-o', 'name', ...target]);
    expect(listed.stdout.split('\n').sort()).toEqual(['', 'lock:plain', 'order:1']);
    for (const name of ['lock:plain', 'order:1']) {
      const shown = await fencepost(['show', name, '--observe', '1s', ...target]);
      expect(shown.code).toBe(0);
      expect(shown.stdout).not.toMatch(/lacks permission|not allowed|NOPERM|(?:needs|grant) \+/);
      expect((await fencepost(['history', name, ...target])).code).toBe(0);
    }
    expect(await refusals()).toEqual(['*0']);
    const planned = await fencepost(['release', 'order:1', '--observe', 'off', ...target]);
    expect(planned.code).toBe(5);
    expect(planned.stdout).toContain('account-may-release');
  });

  test('the releaser releases locks without ACL denials', async () => {
    await redisDo(redis, ['ACL', 'LOG', 'RESET']);
    const target = ['--target', at('releaser')];
    for (const name of ['lock:plain', 'order:1']) {
      const shown = await fencepost(['show', name, '--observe', 'off', '-o', 'json', ...target]);
      const expected = tokenIn(shown);
      const overrides = ['no-renewal', 'owner-connection'].flatMap((guard) => [
        '--override',
        `${guard}=checked by hand`,
      ]);
      const bound = ['--expect', expected, '--confirm', name, '--execute', '--verify', '1s'];
      const observe = ['--observe', '1s'];
      const done = await fencepost([
        'release',
        name,
        ...bound,
        ...observe,
        ...overrides,
        ...target,
      ]);
      expect(done.stdout, done.stderr).toMatch(/^released/);
      expect(done.code).toBe(0);
    }
    expect(await refusals()).toEqual(['*0']);
  });

  test('the releaser cleans expired waiters without ACL denials', async () => {
    const [list, times] = ['redisson_lock_queue:{import:eu}', 'redisson_lock_timeout:{import:eu}'];
    await redisDo(
      redis,
      ['ACL', 'LOG', 'RESET'],
      ['RPUSH', list, uuid],
      ['ZADD', times, '1000', uuid],
    );
    const target = ['--target', at('releaser')];
    const plan = await fencepost(['clean', 'import:eu', '-o', 'json', ...target]);
    const bound = ['--expect', tokenIn(plan), '--confirm', 'import:eu', '--execute'];
    const done = await fencepost(['clean', 'import:eu', ...bound, ...target]);
    expect(done.stdout, done.stderr).toMatch(/^cleaned/);
    expect(await refusals()).toEqual(['*0']);
    expect(await redisDo(redis, ['EXISTS', list, times])).toEqual([':0']);
  });
});
