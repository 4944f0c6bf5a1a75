/** A disk without room, at every place where something is written: one sentence, and never a bug. */
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { shellQuote } from '../../src/platform/terminal/escape.ts';
import { inShell, type Ran } from '../helpers/fencepost.ts';
import { briefly, checked, token, unwatched, useReleaseStage } from './release-stage.ts';

const stage = useReleaseStage();
const folder = mkdtempSync(join(tmpdir(), 'fencepost-full-'));
const scenario = 'scenarios/paused-holder-resumes.yaml';
afterAll(() => {
  rmSync(folder, { recursive: true });
});

function line(text: string, env: Record<string, string> = {}): Promise<Ran> {
  return inShell(text, { FENCEPOST_TARGET: stage.lab.target, XDG_STATE_HOME: folder, ...env });
}

/** No file may grow: what a full disk does to everything that is written to one. */
function withoutRoom(text: string): Promise<Ran> {
  return line(`trap '' XFSZ; ulimit -f 0; ${text}`);
}

const lost = 'fencepost: standard output could not be written: ENOSPC';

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
  'lab status',
  'context ls',
  'log',
  'conventions',
  'completion zsh',
  'check --schema',
])('`fencepost %s` says that stdout is full, and is no success', async (words) => {
  await stage.raw.set('lock:a', token);
  const { stderr, code } = await line(`fencepost ${words} >/dev/full`);
  expect(stderr.split('\n').filter((row) => row.startsWith(lost))).toHaveLength(1);
  expect(stderr).not.toMatch(/internal error|bug/);
  expect([1, 3, 5]).toContain(code);
});

test('notes that stderr does not take are no success either, and hide nothing of stdout', async () => {
  await stage.raw.set('lock:a', token);
  const { stdout, code } = await line('fencepost ls 2>/dev/full');
  expect(stdout).toContain('lock:a');
  expect(code).toBe(3);
});

test.each(['text', 'json'])(
  'a release that cannot tell on stdout tells on stderr, as %s, and keeps its exit code',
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
  'an audit log at %s that cannot be written refuses before anything is deleted',
  async (file) => {
    await stage.raw.set('lock:a', token);
    const args = [...(await stage.consent('lock:a')), ...checked, ...unwatched, ...briefly];
    const { stdout, code } = await stage.release('lock:a', ...args, '--audit-log', file);
    expect(code).toBe(5);
    expect(stdout).toMatch(/refused.*audit/i);
    expect(await stage.raw.get('lock:a')).toBe(token);
  },
);

test('a log that can be opened and has no room refuses as well, and leaves no lock file', async () => {
  await stage.raw.set('lock:a', token);
  const log = join(folder, 'no-room', 'log.jsonl');
  const args = [
    ...['release', 'lock:a', ...(await stage.consent('lock:a')), ...checked, ...unwatched],
    ...['--audit-log', log],
  ];
  const { stdout, code } = await withoutRoom(
    `fencepost ${args.map(shellQuote).join(' ')} | cat; exit \${PIPESTATUS[0]}`,
  );
  expect(stdout).toMatch(/audit log cannot be written: .*EFBIG/);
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
])('`fencepost %s` without room for its file: a sentence, no bug', async (words) => {
  const { stderr, code } = await withoutRoom(`fencepost ${words} | cat; exit \${PIPESTATUS[0]}`);
  expect(stderr).toMatch(/^fencepost: .*EFBIG/m);
  expect(stderr).not.toMatch(/internal error|bug/);
  expect([2, 3, 7]).toContain(code);
});

test.each([
  ['lab up redis'],
  ['context add full redis://127.0.0.1:1 --config /dev/null/x/config.yaml'],
  ['ls --save /dev/null/x/saved.json'],
  ['watch --record /dev/null/x/recording'],
  [`run ${scenario} --lab --matrix redis --out /dev/null/x`],
  ['checklist init --service orders /dev/null/x/list.yaml'],
])('`fencepost %s` in a place that is no folder: a sentence, no bug', async (words) => {
  const { stderr, code } = await line(`fencepost ${words}`, { XDG_STATE_HOME: '/dev/null/x' });
  expect(stderr).toMatch(/^fencepost: .*\/dev\/null\/x/m);
  expect(stderr).not.toMatch(/internal error|bug/);
  expect(code).toBe(2);
});
