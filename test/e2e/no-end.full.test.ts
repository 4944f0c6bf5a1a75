/** Endless input: each reader stops at its size limit and reports the file, line and limit. */
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { fencepost, inShell, program } from '../helpers/fencepost.ts';

const nobody = 'redis://127.0.0.1:1';
const folder = mkdtempSync(join(tmpdir(), 'fencepost-no-end-'));
const header = '{"schemaVersion":1,"kind":"header","clock":"c"}\n';

beforeAll(() => {
  mkdirSync(join(folder, 'run'));
  symlinkSync('/dev/zero', join(folder, 'run', 'run.json'));
});
afterAll(() => {
  rmSync(folder, { recursive: true });
});

const line = /\/dev\/zero:1:1: this line is longer than \d+ MiB/;
const file = /"\/dev\/zero"(?: cannot be read)?: it is larger than \d+ MiB/;
const yaml = /"\/dev\/zero": it is larger than 256 KiB/;

test.each([
  ['check /dev/zero', line],
  ['history lock:a --events /dev/zero', line],
  ['ls --from /dev/zero', line],
  [`history lock:a --recording /dev/zero --target ${nobody}`, line],
  ['run /dev/zero --lab', yaml],
  ['run --plan /dev/zero --lab', file],
  ['checklist /dev/zero', yaml],
  [`audit --waivers /dev/zero --target ${nobody}`, yaml],
  [`audit --profile /dev/zero --target ${nobody}`, yaml],
  [`ls --conventions /dev/zero --target ${nobody}`, yaml],
  ['ls --config /dev/zero --context a', yaml],
  [`ls --password-file /dev/zero --target ${nobody}`, file],
  ['log --audit-log /dev/zero', file],
])('`fencepost %s` stops at its limit', async (words, sentence) => {
  const { stderr, code } = await fencepost(words.split(' '));
  expect(stderr).toMatch(sentence);
  expect(stderr.trimEnd().split('\n').length).toBeLessThanOrEqual(2);
  expect(code).toBe(2);
});

test('checklist rejects an endless audit file', async () => {
  const list = join(folder, 'list.yaml');
  writeFileSync(list, 'version: 1\nservice: orders\npoints: {}\n');
  const { stderr, code } = await fencepost(['checklist', list, '--audit', '/dev/zero']);
  expect(stderr).toMatch(file);
  expect(code).toBe(2);
});

test('report rejects an endless run.json', async () => {
  const { stderr, code } = await fencepost(['report', join(folder, 'run')]);
  expect(stderr).toMatch(/^fencepost: /);
  expect(stderr).not.toMatch(/internal error/);
  expect(code).toBe(2);
});

test('reports the number of an oversized line on stdin', async () => {
  const ran = await inShell(
    `(printf '%s' '${header}'; printf '\\n\\n'; head -c 40000000 /dev/zero | tr '\\0' 'x') | fencepost check -`,
  );
  expect(ran.stderr).toMatch(/^fencepost: stdin:4:1: this line is longer than 16 MiB/);
  expect(ran.code).toBe(2);
});

test('rejects an empty recording', async () => {
  const args = ['history', 'lock:a', '--recording', '/dev/null', '--target', nobody];
  const { stderr, code } = await fencepost(args);
  expect(stderr).toMatch(/^fencepost: the recording "\/dev\/null" is empty/);
  expect(code).toBe(2);
});

test.each(['SIGTERM', 'SIGINT'] as const)(
  'the first %s interrupts check while it reads',
  async (signal) => {
    const child = spawn(process.execPath, [program, 'check', '-']);
    let stderr = '';
    child.stderr.setEncoding('utf8').on('data', (text: string) => (stderr += text));
    const ended = once(child, 'close');
    // The data exceeds the pipe buffer, so most of it has been read when the write completes.
    await new Promise((resolve) => child.stdin.write(header + '\n'.repeat(4_000_000), resolve));
    child.kill(signal);
    expect(await ended).toEqual([130, null]);
    expect(stderr).toBe('fencepost: interrupted\n');
  },
);
