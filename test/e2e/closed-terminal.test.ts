/** A closed terminal, such as a dropped SSH connection, interrupts the command like Ctrl-C. */
import { spawn } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { shellQuote } from '../../src/base/platform/terminal/escape.ts';
import { program } from '../helpers/fencepost.ts';
import { useLab } from '../helpers/servers.ts';
import { until } from '../helpers/until.ts';

const redis = useLab({ system: 'redis' });
const folder = mkdtempSync(join(tmpdir(), 'fencepost-closed-'));
afterAll(() => {
  rmSync(folder, { recursive: true });
});

test.each([
  ['a live screen', ['watch'], '\u001b[?1049h'],
  ['a question', ['ls', '--ask-password'], 'Password'],
])('ends %s with 130', async (name, args, shown) => {
  const codeFile = join(folder, name);
  const words = [process.execPath, program, ...args, '--target', redis.target].map(shellQuote);
  // Forward SIGHUP to the child, as a login shell does.
  const line = `trap 'kill -HUP $!' HUP; ${words.join(' ')} </dev/tty & wait; wait $!; echo $? >${shellQuote(codeFile)}`;
  const terminal = spawn('script', ['-qfec', line, '/dev/null'], {
    env: { ...process.env, SHELL: '/bin/bash', TERM: 'xterm', XDG_STATE_HOME: folder },
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  let text = '';
  terminal.stdout.setEncoding('utf8').on('data', (more: string) => (text += more));
  await until('it is at work', () => text.includes(shown));
  terminal.kill('SIGKILL');
  await until('it has ended', () => existsSync(codeFile) && readFileSync(codeFile, 'utf8') !== '');
  expect(readFileSync(codeFile, 'utf8')).toBe('130\n');
});
