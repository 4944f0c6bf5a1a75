/** Tests the input and exit status handling of the `--notify` command, using a real shell. */
import { existsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { stringToText } from '../../../../src/base/domain/text.ts';
import { identify, isRunning } from '../../../../src/chaos/lab/kill.ts';
import { floorNotice, notify, type FloorNotice } from '../../../../src/on-call/release/notify.ts';
import { until } from '../../../helpers/until.ts';
import { guardInput } from './guard-input.ts';

const about = { target: 'redis://10.0.0.4:6379', clusterId: '3f9c', reason: 'INC-4711' };
const fence = { kind: 'token', token: 41n, source: 'counter' } as const;
const never = new AbortController().signal;
const timeoutMs = 60_000;

function notice(): FloorNotice {
  const { detail, preview } = guardInput({ detail: { fence } });
  const made = floorNotice(detail, preview, about);
  if (made === undefined) throw new Error('there is no floor');
  return made;
}

describe('the fence floor in a notice', () => {
  test("is the grant's token plus one, or the new value of the counter or floor key", () => {
    const record = stringToText('fence');
    const raisesFence = { from: 45n, to: 46n, record };
    const floorAt = (preview: object): unknown => {
      const input = guardInput({ detail: { fence }, preview });
      return floorNotice(input.detail, input.preview, about)?.floor;
    };
    expect(floorAt({})).toBe(42n);
    expect(floorAt({ raisesFence })).toBe(46n);
    expect(floorAt({ fenceFloor: { can: true, record, atLeast: 50n } })).toBe(50n);
  });

  test('does not exist for a lock without a fence', () => {
    const { detail, preview } = guardInput();
    expect(floorNotice(detail, preview, about)).toBeUndefined();
  });
});

describe('the --notify command', () => {
  test('receives one JSON document on stdin, with tokens as decimal strings', async () => {
    // The command's output is reported only on failure.
    const told = await notify('cat; exit 3', notice(), timeoutMs, never);
    if (told.told) throw new Error('exit code 3 is no yes');
    const [why, document = ''] = told.reason.split(/: (.*)/s);
    expect(why).toBe('exit code 3');
    expect(document).toContain('"kind":"fence-floor","lock":"lock:eod"');
    const whole = await notify(
      `node -e '
        let text = "";
        process.stdin.on("data", (part) => (text += part)).on("end", () => {
          const { schemaVersion, oldToken, floor, reason } = JSON.parse(text);
          console.error([schemaVersion, typeof oldToken, oldToken, floor, reason].join(" "));
          process.exit(1);
        });'`,
      notice(),
      timeoutMs,
      never,
    );
    expect(whole).toMatchObject({ told: false, reason: 'exit code 1: 1 string 41 42 INC-4711' });
  });

  test('succeeds with exit code 0, whether or not it reads its input', async () => {
    expect(await notify('cat > /dev/null', notice(), timeoutMs, never)).toEqual({
      told: true,
      floor: 42n,
    });
    expect(await notify('exec 0<&-; true', notice(), timeoutMs, never)).toMatchObject({
      told: true,
    });
  });

  test('is reported with its exit code and escaped output if it fails or is missing', async () => {
    const failed = await notify(`printf '\\033[2Jno\\n' >&2; exit 7`, notice(), timeoutMs, never);
    expect(failed).toMatchObject({ told: false, reason: 'exit code 7: \\x1b[2Jno' });
    const missing = await notify('/no/such/command', notice(), timeoutMs, never);
    expect(missing).toMatchObject({ told: false });
    expect(missing).toHaveProperty('reason', expect.stringContaining('exit code 127'));
  });

  test('fails if it times out, and its child process is killed', async () => {
    const result = await notify('sleep 600 & echo $!; wait', notice(), 2_000, never);
    const reason = result.told ? '' : result.reason;
    expect(reason).toMatch(/^no answer within 2s: \d+$/);
    const pid = Number(reason.split(': ')[1]);
    await until(
      'the child has exited',
      async () => {
        const child = await identify(pid);
        return child === undefined || !(await isRunning(child));
      },
      10_000,
    );
  }, 20_000);

  test('times out even if a detached child keeps its output open', async () => {
    const told = await notify('setsid sleep 30 & wait', notice(), 50, never);
    expect(told).toMatchObject({ told: false, reason: 'no answer within 50ms' });
  }, 20_000);

  test('is not started after Ctrl-C', async () => {
    const file = join(tmpdir(), `fencepost-told-${process.pid}`);
    const telling = notify(`touch "${file}"`, notice(), timeoutMs, AbortSignal.abort());
    await expect(telling).rejects.toMatchObject({ code: 'interrupted', definite: true });
    expect(existsSync(file)).toBe(false);
  });

  test('is interrupted by Ctrl-C', async () => {
    const abort = new AbortController();
    const telling = notify('sleep 600 | cat', notice(), timeoutMs, abort.signal);
    abort.abort('SIGINT');
    await expect(telling).rejects.toMatchObject({ code: 'interrupted' });
  });
});
