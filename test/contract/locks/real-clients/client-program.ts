/** Starts child programs that use real lock libraries, and reads their output. */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { afterEach, vi } from 'vitest';
import { LineSplitter } from '../../../../src/base/domain/line-splitter.ts';
import { until } from '../../../helpers/until.ts';

export interface ClientCommand {
  readonly file: string;
  readonly args: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
}

/** A client that acquires one lock. It prints `asks` before the call and `holds …` after it. */
export interface Client {
  readonly pid: number;
  /**
   * Waits for a line with this prefix and returns the rest of the line.
   * @throws {Error} with the client's stderr if it exits first
   */
  says(begin: string): Promise<string>;
  /** Returns the lines printed so far. */
  said(): readonly string[];
}

/** An interpreter and its library can take many seconds to start on a busy machine. */
export const clientDeadlineMs = 30_000;

/**
 * Returns a function that starts clients. Their stdin stays open until they are killed after each
 * test. Also raises the file's test timeout to allow for two consecutive client starts.
 */
export function useClients(): (command: ClientCommand) => Client {
  vi.setConfig({ testTimeout: 120_000 });
  const children: ChildProcess[] = [];
  afterEach(async () => {
    await Promise.all(children.splice(0).map(kill));
  });
  return (command) => {
    const { file, args, env } = command;
    const child = spawn(file, args, { env: { ...process.env, ...env }, stdio: 'pipe' });
    children.push(child);
    const said: string[] = [];
    let complaints = '';
    const splitter = new LineSplitter();
    child.on('error', ({ message }) => (complaints += message));
    child.stdout.setEncoding('utf8').on('data', (text: string) => {
      said.push(...splitter.push(text));
    });
    child.stderr.setEncoding('utf8').on('data', (text: string) => (complaints += text));
    const ended = (): boolean => child.pid === undefined || child.exitCode !== null;
    return {
      pid: child.pid ?? 0,
      said: () => said,
      async says(begin) {
        const line = (): string | undefined => said.find((one) => one.startsWith(begin));
        await until(
          `${file} says "${begin}"`,
          () => line() !== undefined || ended(),
          clientDeadlineMs,
        );
        const found = line();
        if (found === undefined) throw new Error(`${file} ended: ${complaints}`);
        return found.slice(begin.length).trim();
      },
    };
  };
}

async function kill(child: ChildProcess): Promise<void> {
  if (child.pid === undefined || child.exitCode !== null || child.signalCode !== null) return;
  const closed = once(child, 'close');
  child.kill('SIGKILL');
  await closed;
}

/** Returns the path of a client program in the fixtures. */
export function clientFile(name: string): string {
  return fileURLToPath(new URL(`../../../programs/real-clients/${name}`, import.meta.url));
}

/** Returns the command for a Node.js client whose library is a project dependency. */
export function nodeClient(name: string, args: readonly string[]): ClientCommand {
  return { file: process.execPath, args: [clientFile(name), ...args] };
}
