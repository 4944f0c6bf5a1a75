/** Runs the user's `pause`, `resume` or `stop` command, during a test or from its undo journal. */
import { spawn } from 'node:child_process';
import { z } from 'zod';
import { systemReason } from '../../base/domain/errors.ts';
import { stringToText } from '../../base/domain/text.ts';
import { sendSignal } from '../../base/platform/processes/tagged-processes.ts';
import { redactor } from '../../base/domain/redactor.ts';
import { quoteOutput } from '../../base/domain/quoted-output.ts';

export const containerCommandShape = z.object({
  argv: z.array(z.string()),
  folder: z.string(),
  /** Added to the inherited environment. */
  env: z.record(z.string(), z.string()),
  timeoutMs: z.number(),
});
export type ContainerCommand = z.infer<typeof containerCommandShape>;

const maxOutputChars = 65_536;

/** Ctrl-C does not interrupt it. @returns the cause of a failure, or undefined after exit code 0 */
export async function runContainerCommand({
  argv: [file = '', ...args],
  folder,
  env,
  timeoutMs,
}: ContainerCommand): Promise<string | undefined> {
  const child = spawn(file, args, {
    cwd: folder,
    env: { ...process.env, ...env },
    detached: true,
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  let output = '';
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    output = (output + text).slice(-maxOutputChars);
  });
  let timer: NodeJS.Timeout | undefined;
  const failure = await new Promise<string | undefined>((resolve) => {
    timer = setTimeout(() => {
      if (child.pid !== undefined) sendSignal(-child.pid, 'SIGKILL');
      resolve('timed out');
    }, timeoutMs);
    child.on('error', (error) => {
      resolve(`cannot start "${file}": ${systemReason(error)}`);
    });
    child.on('exit', (code) => {
      if (code === 0) resolve(undefined);
    });
    child.on('close', (code, signal) => {
      resolve(code === null ? `signal ${signal ?? ''}` : `exit code ${code}`);
    });
  });
  clearTimeout(timer);
  child.stderr.destroy();
  if (failure === undefined) return undefined;
  redactor.addCommand(args.join(' '), { ...process.env, ...env });
  const line = redactor.text(output).trim().split('\n').at(-1) ?? '';
  return stringToText(
    line === '' ? failure : `${failure}, output: ${quoteOutput(line.slice(0, 300))}`,
  );
}
