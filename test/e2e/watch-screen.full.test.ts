/** The live screen of `watch` in a real terminal. */
import { describe, expect, test } from 'vitest';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { redisDo } from '../helpers/redis.ts';
import { useLab } from '../helpers/servers.ts';
import { onTerminal, type TerminalSession } from '../helpers/terminal.ts';
import { until } from '../helpers/until.ts';
import { confirmStopped } from './release-dialogue.ts';

const redis = useLab({ system: 'redis' });
const entered = '\u001b[?1049h';
const left = '\u001b[?1049l';

function watch(pattern: string, rows = 24, columns = 120): TerminalSession {
  const state = mkdtempSync(join(tmpdir(), 'fencepost-watch-'));
  return onTerminal(
    ['watch', pattern, '--target', redis.target, '--every', '200ms'],
    { XDG_STATE_HOME: state, TERM: 'xterm' },
    { columns, rows },
  );
}

/** Returns the PID of the `watch` process for this pattern. */
function programOf(pattern: string): number {
  const found = execFileSync('pgrep', ['-f', `watch ${pattern}.*${redis.target}`]).toString();
  // `script` and its shell also match the pattern, so select the node process.
  const isNode = (pid: string): boolean => readlinkSync(`/proc/${pid}/exe`).includes('node');
  const pid = found.trim().split('\n').find(isNode);
  if (pid === undefined) throw new Error(`nobody watches ${pattern}`);
  return Number(pid);
}

describe('the live screen', () => {
  test('finds a client that polls, although it polls the lock itself', async () => {
    const token = '9f31c0aa55e2417d8b3c7e10d2f4a6b8';
    await redisDo(redis, ['SET', 'lock:s0:a', token, 'PX', '600000']);
    const session = watch('lock:s0:*');
    await until('the waiter is shown', async () => {
      await redisDo(redis, ['SET', 'lock:s0:a', 'other', 'NX']);
      return session.shown().includes('polling ');
    });
    expect(session.shown()).toContain('wanted');
    session.type('q');
    expect(await session.ended()).toBe(0);
  });

  test('shows handovers, filters locks, and restores the terminal on q', async () => {
    await redisDo(
      redis,
      ['SET', 'lock:s1:a', 'pod-1', 'PX', '600000'],
      ['SET', 'lock:s1:b', 'pod-1', 'PX', '600000'],
    );
    const session = watch('lock:s1:*');
    await session.shows('2 locks');
    await redisDo(redis, ['SET', 'lock:s1:b', 'pod\u001b[2J-2', 'PX', '600000']);
    await session.shows('handed over from pod-1 to pod\\x1b[2J-2');
    session.type('/1:a');
    await session.shows('1 of 2 locks with "1:a"');
    session.type('\u001b');
    session.type('q');
    expect(await session.ended()).toBe(0);
    expect(session.shown().split(entered)).toHaveLength(2);
    expect(session.shown().trimEnd().split(left).slice(1)).toEqual(['']);
  });

  test('shows lock details and releases after a plan and confirmation', async () => {
    await redisDo(redis, ['SET', 'lock:s2:job', 'worker']);
    const session = watch('lock:s2:*', 12, 90);
    await session.shows('1 lock');
    session.type('\r');
    await session.shows('Space or Enter: next');
    session.type(' ');
    await session.shows('to return to the lock list');
    expect(session.shown()).toContain('expect');
    session.type('\u001b');
    await until('the screen is back', () => session.shown().split(entered).length === 3);
    // Typed-ahead input must not answer a prompt.
    session.type('rOPS-0\r');
    await session.shows(`release lock:s2:job on ${redis.target}`);
    await confirmStopped(session);
    await session.shows('Continue? [y/N]');
    session.type('y\r');
    await session.shows('Reason (');
    session.type('OPS-1\r');
    await session.shows("Type the lock's name to release it");
    expect(await redisDo(redis, ['EXISTS', 'lock:s2:job'])).toEqual([':1']);
    session.type('lock:s2:job\r');
    await session.shows('released   lock:s2:job');
    expect(await redisDo(redis, ['EXISTS', 'lock:s2:job'])).toEqual([':0']);
    const asked = () => session.shown().split('to return to the lock list').length - 1;
    await until('it asks to go back', () => asked() === 2, 20_000);
    session.type('\r');
    await until('the screen is back', () => session.shown().split(entered).length === 4);
    session.type('q');
    expect(await session.ended()).toBe(0);
  });

  test('redraws when the terminal is resized', async () => {
    const names = Array.from({ length: 12 }, (_, at) => `lock:s4:${at}`);
    await redisDo(redis, ...names.map((name) => ['SET', name, 'pod-1', 'PX', '600000']));
    const session = watch('lock:s4:*');
    await session.shows('12 locks');
    expect(session.shown()).not.toContain('rows 1–');
    const place = readlinkSync(`/proc/${programOf('lock:s4:')}/fd/0`);
    execFileSync('stty', ['-F', place, 'rows', '12', 'cols', '100']);
    await session.shows('rows 1–8 of 12');
    session.type('q');
    expect(await session.ended()).toBe(0);
  });

  test('restores the terminal on SIGTERM', async () => {
    await redisDo(redis, ['SET', 'lock:s3:a', 'pod-1', 'PX', '600000']);
    const session = watch('lock:s3:*');
    await session.shows('1 lock');
    process.kill(programOf('lock:s3:'), 'SIGTERM');
    expect(await session.ended()).toBe(130);
    expect(session.shown()).toContain(left);
  });
});
