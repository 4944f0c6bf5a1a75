/** An operator at a real terminal, with a private release log and capture file. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { fencepost } from '../helpers/fencepost.ts';
import { onTerminal, type TerminalSession } from '../helpers/terminal.ts';

/** A bulk release requires this for a key with a plain token. */
export const areLocks = '--override=format-recognised=these are locks';

export function operatorOf(target: string) {
  const folder = mkdtempSync(join(tmpdir(), 'fencepost-dialogue-'));
  onTestFinished(() => {
    rmSync(folder, { recursive: true, force: true });
  });
  const env = { FENCEPOST_TARGET: target, XDG_STATE_HOME: folder, XDG_CONFIG_HOME: folder };
  const capture = join(folder, 'locks.jsonl');
  const terminal = (...args: string[]) => onTerminal(args, env);
  const script = (...args: string[]) => fencepost(args, env);
  return {
    capture,
    terminal,
    script,
    bulk: (...flags: string[]) =>
      terminal('release', '--from', capture, '--execute', areLocks, ...flags),
    async save(...args: string[]) {
      expect(await terminal('ls', ...args, '--save', capture).ended()).toBe(0);
    },
    log: async () => {
      const { stdout } = await script('log', '-o', 'jsonl');
      return stdout
        .trim()
        .split('\n')
        .map((line) => JSON.parse(line) as { lock: string; outcome: string; reason: string });
    },
  };
}

export async function confirmStopped(session: TerminalSession): Promise<void> {
  await session.shows('[y/N]');
  session.type('y\r');
}

export async function answer(session: TerminalSession, confirmation: string): Promise<void> {
  await confirmStopped(session);
  await session.shows('Reason (');
  session.type('INC-7\r');
  await session.shows('Type the ');
  session.type(`${confirmation}\r`);
}

/** Answers the question about a live holder with Enter, and resolves with the exit code. */
export async function spareLiveHolder(session: TerminalSession): Promise<unknown> {
  await session.shows('Why must it lose the lock?');
  session.type('\r');
  return session.ended();
}
