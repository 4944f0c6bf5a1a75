/** A full disk must produce a clear message, not an internal error, wherever output is written. */
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { shellQuote } from '../../../src/base/platform/terminal/escape.ts';
import { inShell, type Ran } from '../../helpers/fencepost.ts';
import { briefly, checked, token, unwatched, useReleaseStage } from '../../e2e/release-stage.ts';

const stage = useReleaseStage();
const folder = mkdtempSync(join(tmpdir(), 'fencepost-full-'));
const scenario = 'scenarios/paused-holder-resumes.yaml';
afterAll(() => {
  rmSync(folder, { recursive: true });
});

function line(text: string, env: Record<string, string> = {}): Promise<Ran> {
  return inShell(text, { FENCEPOST_TARGET: stage.lab.target, XDG_STATE_HOME: folder, ...env });
}

/** Simulates a full disk with a file size limit of zero. */
function withoutRoom(text: string): Promise<Ran> {
  return line(`trap '' XFSZ; ulimit -f 0; ${text}`);
}

const lost = 'fencepost: standard output could not be written: no space left';

test.each([
  '--help',
  '--version',
  'help ls',
  'release --help',
  'ls',
  'ls -o json',
  'show lock:a --observe off',
  'history lock:a',
  'audit',
  'audit explain R04',
  'release lock:a --observe off --override owner-connection=checked --override no-renewal=checked',
  'run --list',
  `run ${scenario} --dry-run`,
  'lab status -o json',
  'context ls -o json',
  'log -o json',
  'conventions',
  'completion zsh',
  'check --schema',
])('`fencepost %s` reports a full stdout and exits nonzero', async (words) => {
  await stage.raw.set('lock:a', token);
  const { stderr, code } = await line(`fencepost ${words} >/dev/full`);
  expect(stderr.split('\n').filter((row) => row.startsWith(lost))).toHaveLength(1);
  expect(stderr).not.toMatch(/internal error|bug/);
  // A failed check and a refusal keep their own codes.
  const own = { audit: 1, release: 5 }[words.replace(/ lock:a .*/, '')];
  expect(code).toBe(own ?? 3);
});

test('a full stderr exits 3 and does not affect stdout', async () => {
  await stage.raw.set('lock:a', token);
  const { stdout, code } = await line('fencepost ls 2>/dev/full');
  expect(stdout).toContain('lock:a');
  expect(code).toBe(3);
});

test.each(['text', 'json'])(
  'a release prints its %s result to stderr if stdout is full, and keeps its exit code',
  async (form) => {
    await stage.raw.set('lock:a', token);
    const args = [
      ...['release', 'lock:a', ...(await stage.consent('lock:a')), '-o', form],
      ...[...checked, ...unwatched, ...briefly, '--audit-log', stage.auditFile],
    ];
    const { stderr, code } = await line(`fencepost ${args.map(shellQuote).join(' ')} >/dev/full`);
    expect(code).toBe(0);
    expect(stderr).toContain(lost);
    expect(stderr).toMatch(form === 'json' ? /"outcome": ?"released"/ : /^released {3}lock:a/m);
    expect(await stage.raw.exists('lock:a')).toBe(0);
    expect((await stage.auditLines()).map(({ outcome }) => outcome)).toEqual([
      undefined,
      'released',
    ]);
  },
);

test.each(['/dev/full', '/dev/null/x/log'])(
  'an unwritable release log at %s refuses the release',
  async (file) => {
    await stage.raw.set('lock:a', token);
    const args = [...(await stage.consent('lock:a')), ...checked, ...unwatched, ...briefly];
    const { stdout, code } = await stage.release('lock:a', ...args, '--audit-log', file);
    expect(code).toBe(5);
    expect(stdout).toMatch(/refused.*audit/i);
    expect(await stage.raw.get('lock:a')).toBe(token);
  },
);

test('a release log on a full disk refuses the release and leaves no lock file', async () => {
  await stage.raw.set('lock:a', token);
  const log = join(folder, 'no-room', 'log.jsonl');
  const args = [
    ...['release', 'lock:a', ...(await stage.consent('lock:a')), ...checked, ...unwatched],
    ...['--audit-log', log],
  ];
  const { stdout, code } = await withoutRoom(
    `fencepost ${args.map(shellQuote).join(' ')} | cat; exit \${PIPESTATUS[0]}`,
  );
  expect(stdout).toMatch(/release log cannot be written: .*file size limit/);
  expect(code).toBe(5);
  expect(await stage.raw.get('lock:a')).toBe(token);
  expect(readdirSync(join(folder, 'no-room'))).toEqual(['log.jsonl']);
});

test.each([
  ['lab up redis'],
  [`context add full redis://127.0.0.1:1 --config ${folder}/config.yaml`],
  [`ls --save ${folder}/saved.json`],
  [`watch --record ${folder}/recording`],
  [`run ${scenario} --lab --matrix redis --out ${folder}/runs`],
  [`checklist init --service orders ${folder}/list.yaml`],
])('`fencepost %s` reports a full disk without an internal error', async (words) => {
  const { stderr, code } = await withoutRoom(`fencepost ${words} | cat; exit \${PIPESTATUS[0]}`);
  expect(stderr).toMatch(/^fencepost: .*file size limit/m);
  expect(stderr).not.toMatch(/internal error|bug/);
  expect(code).toBe(words.startsWith('lab up') ? 3 : 2);
});

test.each([
  ['lab up redis'],
  ['context add full redis://127.0.0.1:1 --config /dev/null/x/config.yaml'],
  ['ls --save /dev/null/x/saved.json'],
  ['watch --record /dev/null/x/recording'],
  [`run ${scenario} --lab --matrix redis --out /dev/null/x`],
  ['checklist init --service orders /dev/null/x/list.yaml'],
])('`fencepost %s` reports an invalid directory without an internal error', async (words) => {
  const { stderr, code } = await line(`fencepost ${words}`, { XDG_STATE_HOME: '/dev/null/x' });
  expect(stderr).toMatch(/^fencepost: .*\/dev\/null\/x/m);
  expect(stderr).not.toMatch(/internal error|bug/);
  expect(code).toBe(2);
});
