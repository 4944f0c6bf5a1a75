/** A record that may be a lock or application data. */
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { fencepost } from '../helpers/fencepost.ts';
import type { TerminalSession } from '../helpers/terminal.ts';
import { token, useReleaseStage } from './release-stage.ts';

const stage = useReleaseStage();
const lockQuestion = 'Is this record a lock';

const release = (name: string, observe = '50ms') =>
  stage.releaseOnTerminal(name, '--execute', `--observe=${observe}`, '--verify=0s');

async function reply(session: TerminalSession, answers: Record<string, string>) {
  for (const [question, answer] of Object.entries(answers)) {
    await session.shows(question);
    session.type(`${answer}\r`);
  }
}

test.each([
  ['an unrecognized marker', 'sync_task:account:41', '1'],
  ['a match with low confidence', 'user:8:lock', 'fraud-review'],
])('%s is released with one command, and the answer is logged', async (_, name, value) => {
  await stage.raw.set(name, value);
  const session = release(name);
  await reply(session, {
    [lockQuestion]: 'y',
    'holder has stopped? [y/N]': 'y',
    'Continue? [y/N]': 'y',
    'Reason (': 'INC-7',
    'Type the ': name,
  });
  expect([await session.ended(), await stage.raw.exists(name)]).toEqual([0, 0]);
  expect(session.shown()).toContain(`Value: ${value}`);
  expect((await stage.auditLines())[0]).toHaveProperty(['overrides', 'format-recognised']);
});

test('a count that has risen is kept, and is not called a change of holder', async () => {
  await stage.raw.set('lock:schema', 1);
  const consent = await stage.consent('lock:schema');
  const session = release('lock:schema');
  await reply(session, {
    [lockQuestion]: 'y',
    'holder has stopped? [y/N]': 'y',
    'Continue? [y/N]': 'y',
    'Reason (': 'INC-7',
  });
  await stage.raw.incrby('lock:schema', 2);
  await reply(session, { 'Type the ': 'lock:schema' });
  expect([await session.ended(), await stage.raw.get('lock:schema')]).toEqual([6, '3']);
  expect(session.shown()).toContain('rose from 1 to 3');
  expect(session.shown()).not.toMatch(/changed.hands|lock\. Continue/);
  const { code, stderr } = await stage.release('lock:schema', ...consent);
  expect([code, await stage.raw.get('lock:schema')]).toEqual([6, '3']);
  expect(stderr).not.toContain('changed hands');
});

test('a bulk release does not call a count that has risen a change of holder', async () => {
  const capture = join(dirname(dirname(stage.auditFile)), 'counts.jsonl');
  await stage.raw.set('lock:schema', 1);
  await fencepost(['ls', '--target', stage.lab.target, '--save', capture]);
  await stage.raw.incrby('lock:schema', 2);
  const release = (format: string) =>
    stage.release('--from', capture, '--execute', '--confirm=1', '-o', format);
  expect(JSON.parse((await release('json')).stdout)).toMatchObject({ locks: [{ isCount: true }] });
  const { code, stdout } = await release('table');
  expect([code, await stage.raw.get('lock:schema')]).toEqual([6, '3']);
  expect(stdout).toContain('1 value-changed');
  expect(stdout).not.toMatch(/changed.hands/);
});

test('the default answer keeps the record', async () => {
  await stage.raw.set('nightly_report', token);
  const session = release('nightly_report');
  await reply(session, { [lockQuestion]: '' });
  expect([await session.ended(), await stage.raw.get('nightly_report')]).toEqual([5, token]);
});

test.each([
  ['session:9', token],
  ['greeting', 'hello world'],
])('%s is refused without a question', async (name, value) => {
  await stage.raw.set(name, value);
  const session = release(name);
  expect([await session.ended(), await stage.raw.get(name)]).toEqual([5, value]);
  expect(session.shown()).not.toContain('[y/N]');
});

test('a marker that is renewed takes an answer about the record, and one about its holder', async () => {
  let ttlS = 600;
  await stage.raw.set('sync:7', 'worker-3', 'EX', ttlS);
  const renewal = setInterval(() => void stage.raw.expire('sync:7', (ttlS += 60)), 100);
  onTestFinished(() => {
    clearInterval(renewal);
  });
  const session = release('sync:7', '1s');
  await reply(session, { [lockQuestion]: 'y', 'Why must it lose the lock?': '' });
  expect([await session.ended(), await stage.raw.exists('sync:7')]).toEqual([5, 1]);
  expect(session.shown()).toContain('CONFIRM: the holder or a waiter extends the lease');
});

test('a script still has to name the convention of a marker', async () => {
  await stage.raw.set('sync:7', '1');
  const { code, stdout } = await stage.release('sync:7', '--observe=50ms', '-o', 'json');
  expect(code).toBe(5);
  expect(JSON.parse(stdout)).toMatchObject({
    guards: expect.arrayContaining([
      expect.objectContaining({ name: 'format-recognised', level: 'hard', state: 'refused' }),
    ]) as unknown,
  });
});
