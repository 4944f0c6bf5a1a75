/**
 * Follows the commands that fencepost suggests, as an operator on a terminal would. There are many
 * hundreds, so they run in this process.
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, vi } from 'vitest';
import { reportError } from '../../../../src/cli/exit.ts';
import type { Io } from '../../../../src/cli/io.ts';
import { buildProgram } from '../../../../src/main/program.ts';
import { shellQuote } from '../../../../src/base/platform/terminal/escape.ts';

vi.mock('../../../../src/cli/prompts.ts', () => ({
  askLine: (question: string, { env }: Io) => {
    if (/\[y\/n\] $/i.test(question)) return Promise.resolve(env['ANSWER'] ?? 'n');
    return Promise.resolve(/^(?:Reason|Why)/.test(question) ? 'INC-1' : env['CONFIRMATION']);
  },
}));

export type OperatorEnv = Readonly<Record<string, string>>;

interface Plan {
  readonly lock: string;
  readonly refusedBy: readonly string[];
  readonly guards: readonly { readonly name: string; readonly level: string }[];
}

/** `line` begins with `fencepost`. Bash splits it, and `flags` follow the name of the command. */
export async function runLine(line: string, env: OperatorEnv, ...flags: readonly string[]) {
  const split = `fencepost() { printf '%s\\0' "$@"; }; ${line}`;
  const words = execFileSync('bash', ['--norc', '-c', split], { encoding: 'utf8' }).split('\0');
  const [name = '', ...args] = words.slice(0, -1);
  const ran = { code: 0, stdout: '', stderr: '' };
  const out = (text: string) => Promise.resolve(void (ran.stdout += text));
  const io: Io = {
    ...{ out, tell: out, err: (text) => void (ran.stderr += text), env },
    ...{ inIsTerminal: true, outIsTerminal: false, errIsTerminal: false },
    ...{ columns: undefined, color: false, lost: undefined },
    signal: new AbortController().signal,
    holdExit: () => () => undefined,
  };
  const program = await buildProgram(
    io,
    (command) => command.name === name,
    (code) => (ran.code = code),
  );
  await program
    .parseAsync([name, ...flags, ...args], { from: 'user' })
    .catch((error: unknown) => (ran.code = reportError(error, io)));
  return { ...ran, output: `${line}\n${ran.stdout}${ran.stderr}` };
}

export const suggestedIn = (output: string): string[] =>
  (output.match(/(?<=^ +)fencepost (?:release|clean|show) .*/gm) ?? []).map((line) =>
    line.replaceAll('"…"', 'INC-1'),
  );

/** The `release` and `clean` commands that `ls --stuck`, `show` and the plans of `clean` lead to. */
async function suggestions(name: string, env: OperatorEnv): Promise<string[]> {
  const lines = new Set([
    'fencepost ls --stuck --verbose --observe 50ms',
    `fencepost show ${shellQuote(name)}`,
  ]);
  for (const line of lines) {
    if (line.startsWith('fencepost release') || line.includes(' --execute')) continue;
    const flags = line.startsWith('fencepost show') ? ['--observe', 'off'] : [];
    const { code, stdout, stderr, output } = await runLine(line, env, ...flags);
    expect([0, 6], output).toContain(code);
    for (const next of suggestedIn(stdout + stderr)) lines.add(next);
  }
  // A bulk release needs a capture, so it has its own test.
  return [...lines].filter((line) => /^fencepost (?:release|clean) (?!--from)/.test(line));
}

/** Overrides the guards that need evidence about the holder. No other guard may refuse. */
async function execute(line: string, env: OperatorEnv): Promise<void> {
  if (line.includes(' --wait-expiry')) {
    const { code, output } = await runLine(line, env);
    expect(code, output).toBe(0);
    return;
  }
  const brief = line.startsWith('fencepost release') ? ['--observe', 'off', '--verify', '0s'] : [];
  const flags = ['-o', 'json', ...brief];
  const dryRun = line.replace(' --execute', '');
  const planned = await runLine(dryRun, env, ...flags);
  expect(planned.stdout, planned.output).toContain('"guards"');
  const { lock, guards, refusedBy } = JSON.parse(planned.stdout) as Plan;
  const mustPass = guards
    .filter(({ name, level }) => level === 'hard' || /format-recognised|no-data-loss/.test(name))
    .filter(({ name }) => refusedBy.includes(name));
  expect(mustPass, line).toEqual([]);
  const overrides = refusedBy.map((guard) => `--override=${guard}=its process was stopped`);
  const confirmed = { ...env, CONFIRMATION: lock };
  const done = await runLine(dryRun, confirmed, ...flags, '--execute', ...overrides);
  expect(done.code, done.output).toBe(0);
  expect(JSON.parse(done.stdout), line).toMatchObject({ executed: true });
}

/** An environment with an empty release log. */
export function operatorEnv(target: string): OperatorEnv & { readonly XDG_STATE_HOME: string } {
  const folder = mkdtempSync(join(tmpdir(), 'fencepost-suggestions-'));
  onTestFinished(() => {
    rmSync(folder, { recursive: true });
  });
  return { FENCEPOST_TARGET: target, XDG_STATE_HOME: folder, XDG_CONFIG_HOME: folder };
}

/**
 * Executes every suggestion. Each one changes the lock, so `seed` restores it before the next.
 * @returns the executed commands
 */
export async function executeSuggestions(
  target: string,
  name: string,
  seed: () => Promise<unknown>,
  more: OperatorEnv = {},
): Promise<string[]> {
  const executed: string[] = [];
  for (;;) {
    await seed();
    const env = { ...operatorEnv(target), ...more };
    const lines = await suggestions(name, env);
    const line = lines[executed.length];
    if (line !== undefined) await execute(line, env);
    executed.push(...(line === undefined ? [] : [line]));
    if (executed.length >= lines.length) return executed;
  }
}
