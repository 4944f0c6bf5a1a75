/** Printed commands, as a shell reads them. */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { operatorOf } from '../contract/systems/sql/command-line.ts';
import { checked, nextToken, token, useReleaseStage } from './release-stage.ts';

const stage = useReleaseStage();
const oldGrant = JSON.stringify({ owner: token, since: '2020-01-01T00:00:00Z' });

describe.each(['bash', 'zsh'])('%s', (shell) => {
  /** The arguments of the last command in the output. None if the shell refuses it. */
  function pasted(output: string, env: Record<string, string> = {}): string[] {
    const line = output.match(/(?<= {2})fencepost (?:release|show) .*/g)?.at(-1);
    expect(line, output).toBeDefined();
    const script = `fencepost() { printf '%s\\0' "$@"; }; ${line}`;
    const ran = spawnSync(shell, ['-c', script], {
      encoding: 'utf8',
      env: { ...process.env, ...env },
    });
    return ran.stdout.split('\0').slice(0, -1);
  }

  test.each(['=ls:lock', "it's $(a) `b` !c:lock", 'get /a?b=*:lock'])(
    'the release of %s spares a later holder',
    async (name) => {
      const { run } = operatorOf(stage.lab.target);
      await stage.raw.set(name, oldGrant);
      const listing = await run(
        'ls',
        '--stuck',
        '--observe=1ms',
        '--max-hold=1ms',
        '--pattern=*:lock',
      );
      const release = () =>
        run(...pasted(listing.stderr), '--confirm', name, '--verify=0s', ...checked);
      await stage.raw.set(name, nextToken);
      expect((await release()).code).toBe(6);
      await stage.raw.set(name, oldGrant);
      expect((await release()).code).toBe(0);
      expect(await stage.raw.dbsize()).toBe(0);
    },
  );

  test('a copy command is repeated as it was given, or not at all', async () => {
    await stage.raw.set('job:lock', token);
    const plan = async (copy: string) =>
      (await stage.release('job:lock', '--audit-copy', copy)).stdout;
    expect(pasted(await plan('tee -a copy'))).toContain('tee -a copy');
    const copy = './send --password hunter2';
    const output = await plan(copy);
    expect(output).not.toMatch(/hunter2|\*\*\*/);
    expect(pasted(output)).toEqual([]);
    expect(pasted(output, { AUDIT_COPY_COMMAND: copy })).toContain(copy);
  });

  test.each([
    ['SADD', ['41', '42']],
    ['ZADD', ['1', '41', '2', '42']],
    ['HSET', ['41', 'a', '42', 'b']],
  ])('show leads to the release of one member added by %s', async (command, members) => {
    const { run, ls } = operatorOf(stage.lab.target);
    const name = 'exports:running';
    await stage.raw.call(command, name, ...members);
    expect((await ls()).summary.perhaps.names).toEqual([name]);
    const record = await run('show', name);
    expect(record.stdout).toMatch(/ 41\b.*\n +42\b/);
    const member = await run(...pasted(record.stdout.replace('MEMBER', '41')));
    const plan = await run(...pasted(member.stdout));
    const done = await run(...pasted(plan.stdout.replaceAll('…', 'stopped')), '--verify=0s');
    expect(done.code, done.stdout + done.stderr).toBe(0);
    expect(JSON.parse((await run('show', name, '-o', 'json')).stdout)).toMatchObject({
      content: { entries: [expect.stringMatching(/^42/)] },
    });
  });
});

test('a password in the name of a lock does not reach the copy of the log', async () => {
  const operator = operatorOf(stage.lab.target);
  const [name, copy] = ['lock:ftp://app:hunter2@files', join(operator.folder, 'copy')];
  await stage.raw.set(name, token);
  await operator.release(
    { name, expectGrant: await stage.expect(name) },
    ['owner-connection'],
    '--audit-copy',
    `tee -a ${copy}`,
  );
  expect(readFileSync(copy, 'utf8')).not.toContain('hunter2');
});

test('undecided locks are in the table, and get no release command', async () => {
  await stage.raw.mset('a:lock', token, 'b:lock', nextToken);
  const { stdout, stderr } = await operatorOf(stage.lab.target).run(
    'ls',
    '--stuck',
    '--observe=off',
    '--verbose',
  );
  expect(stdout.match(/^[ab]:lock (?!.*STUCK)/gm)).toHaveLength(2);
  expect(stderr.match(/fencepost .*/g)?.sort()).toEqual([
    'fencepost show a:lock',
    'fencepost show b:lock',
  ]);
});
