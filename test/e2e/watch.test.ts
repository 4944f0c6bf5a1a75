/** Line-oriented `watch` output for scripts. */
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { z } from 'zod';
import { fencepost, inShell, startFencepost } from '../helpers/fencepost.ts';
import { redisDo } from '../helpers/redis.ts';
import { useLab } from '../helpers/servers.ts';
import { until } from '../helpers/until.ts';

const redis = useLab({ system: 'redis' });

const lineShape = z.object({
  schemaVersion: z.literal(1),
  at: z.iso.datetime(),
  target: z.string(),
  kind: z.string(),
  text: z.string(),
  lock: z.string(),
  owner: z.string().optional(),
});
type Line = z.infer<typeof lineShape>;

function parsed(stdout: string): readonly Line[] {
  const lines = stdout.split('\n').slice(0, -1);
  return lines.map((line) => lineShape.parse(JSON.parse(line)));
}

describe('line output', () => {
  test('reports the initial state and a handover, and stops on SIGTERM', async () => {
    await redisDo(redis, ['SET', 'lock:lines', 'pod-1', 'PX', '600000']);
    const { child, ended } = startFencepost(['watch', 'lock:lines', '--target', redis.target]);
    let shown = '';
    child.stdout?.on('data', (text: string) => (shown += text));
    await until('the lock is seen', () => shown.includes('"seen"'));
    await redisDo(redis, ['SET', 'lock:lines', 'pod\u001b[2J-2', 'PX', '600000']);
    await until('the hand-over is told', () => shown.includes('handed-over'));
    child.kill('SIGTERM');
    const { stdout, stderr, code } = await ended;
    expect({ stderr, code }).toEqual({ stderr: 'fencepost: interrupted\n', code: 130 });
    expect(parsed(stdout)).toMatchObject([
      { kind: 'seen', lock: 'lock:lines', text: 'held by pod-1' },
      {
        kind: 'handed-over',
        owner: 'pod\\x1b[2J-2',
        text: 'handed over from pod-1 to pod\\x1b[2J-2; released or deleted before its lease ended',
      },
    ]);
  });

  test('stops quietly when the pipe closes or --for elapses', async () => {
    const target = `--target ${redis.target}`;
    await redisDo(redis, ['SET', 'lock:brief', 'pod-1', 'PX', '600000']);
    const file = join(mkdtempSync(join(tmpdir(), 'fencepost-lines-')), 'first');
    const read = inShell(`fencepost watch lock:brief ${target} --every 50ms | head -1 >${file}`);
    await until('a line was read', () => existsSync(file) && readFileSync(file).length > 0);
    // The closed pipe is detected on the next write.
    await redisDo(redis, ['DEL', 'lock:brief']);
    expect(await read).toMatchObject({ stderr: '', code: 0 });
    rmSync(dirname(file), { recursive: true });
    await redisDo(redis, ['SET', 'lock:quiet', 'pod-1', 'PX', '600000']);
    const text = await fencepost([
      ...['watch', 'lock:quiet', '--target', redis.target],
      ...['-o', 'text', '--for', '2s', '--kind', 'seen'],
    ]);
    expect(text).toMatchObject({ stderr: '', code: 0 });
    expect(text.stdout).toMatch(/^\S+Z lock:quiet: held by pod-1\n$/);
  });

  test('rejects -o screen without a terminal, and an unreachable target', async () => {
    const screen = await fencepost(['watch', '--target', redis.target, '-o', 'screen']);
    expect(screen).toMatchObject({ code: 2, stderr: expect.stringContaining('-o text') as string });
    const gone = await fencepost(['watch', '--target', 'redis://127.0.0.1:1']);
    expect(gone).toMatchObject({ code: 4, stdout: '' });
  });
});
