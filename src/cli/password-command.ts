/** Reads a password from a command, such as a secret store that may prompt on the terminal. */
import { spawn } from 'node:child_process';
import { formatDuration } from '../base/domain/duration.ts';
import { Interrupted, UsageError } from '../base/domain/errors.ts';
import { Secret } from '../base/domain/target.ts';
import type { Io } from './io.ts';
import { timeoutSignal } from '../base/domain/waiting.ts';

/** Allows time to type a passphrase. */
const timeoutMs = 60_000;
const maxChars = 65_536;

/**
 * Runs the command with `sh -c` and returns its first stdout line. It inherits stderr for prompts
 * and errors.
 * @param whose for errors: `context "prod"`
 * @throws {UsageError} `password-command` if it fails, prints nothing or takes over a minute
 * @throws {Interrupted} on Ctrl-C
 */
export async function passwordOf(command: string, whose: string, io: Io): Promise<Secret> {
  const deadline = timeoutSignal(timeoutMs);
  const child = spawn('sh', ['-c', command], {
    stdio: [io.inIsTerminal ? 'inherit' : 'ignore', 'pipe', 'inherit'],
    signal: AbortSignal.any([io.signal, deadline]),
    killSignal: 'SIGKILL',
  });
  let printed = '';
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    if (printed.length < maxChars) printed += text;
  });
  const failure = await new Promise<string | undefined>((resolve) => {
    child.once('error', (error) => {
      resolve(error.message);
    });
    child.once('close', (code, ended) => {
      if (code === 0) resolve(undefined);
      else resolve(code === null ? `it was terminated by ${ended ?? '?'}` : `exit code ${code}`);
    });
  });
  if (io.signal.aborted) {
    throw new Interrupted({ definite: true });
  }
  if (deadline.aborted) throw failed(whose, `no answer within ${formatDuration(timeoutMs)}`);
  if (failure !== undefined) throw failed(whose, failure);
  const password = printed.split(/\r?\n/, 1)[0] ?? '';
  if (password === '') throw failed(whose, 'its first output line is empty');
  return new Secret(password);
}

/** The command is not shown, because it may contain the password. */
function failed(whose: string, why: string): UsageError {
  return new UsageError(`the password command of ${whose} failed: ${why}`, {
    code: 'password-command',
    hint: 'run the command manually to find the cause, or use --password-file or --ask-password',
  });
}
