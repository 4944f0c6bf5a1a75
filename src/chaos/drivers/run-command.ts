/** Runs the user's commands for live servers. An import rule keeps it behind the driver and the way back. */
import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { formatDuration } from '../../base/domain/duration.ts';
import { errorMessage } from '../../base/domain/errors.ts';
import { isRecovery, type ServerAbility } from '../fault-table/server-command.ts';
import { displayEndpoint, type Secret } from '../../base/domain/target.ts';
import { stringToText } from '../../base/domain/text.ts';
import { killChildGroup } from '../../base/platform/processes/process-evidence.ts';
import { tagVariable } from '../../base/platform/processes/tagged-processes.ts';
import type { Member } from '../protocol/cluster-access.ts';
import { openCommandOutput, type CommandOutput } from './command-output.ts';
import { commandLimitMs, commandTag, redactCommand, timeoutText } from './server-command.ts';
import type { CommandFailure } from './server-source.ts';
import { redactor } from '../../base/domain/redactor.ts';

interface CommandOptions {
  readonly action: ServerAbility;
  /** Passed in FENCEPOST_SERVER and FENCEPOST_ADDRESS. */
  readonly member?: Member;
  readonly recoveryMs: number;
  /** Removed from the command's output. */
  readonly password: Secret | undefined;
  /** The working directory, if it still exists. Default: the current one. */
  readonly folder?: string;
}

/**
 * Runs `command` with `sh -c`, if there is one. Ctrl-C interrupts neither it nor its background
 * children: it has its own process group, and no pipe to this process.
 */
export async function runServerCommand(
  command: string | undefined,
  options: CommandOptions,
): Promise<CommandFailure> {
  if (command === undefined || command === '') return undefined;
  const output = openCommandOutput();
  try {
    const failure = await spawnCommand(command, output.stdio, options).catch(errorMessage);
    if (failure === undefined) return undefined;
    redactor.addCommand(command, process.env);
    const line = redactor.text(output.read().trim()).split('\n').at(-1) ?? '';
    const shown = redactCommand(line, options.password).slice(0, 200);
    return stringToText(line === '' ? failure : `${failure}: ${shown}`);
  } finally {
    output.close();
  }
}

async function spawnCommand(
  command: string,
  output: CommandOutput['stdio'],
  { action, member, recoveryMs, folder }: CommandOptions,
): Promise<CommandFailure> {
  const child = spawn('sh', ['-c', command], {
    env: {
      ...process.env,
      FENCEPOST_SERVER: member?.name,
      FENCEPOST_ADDRESS: member && displayEndpoint(member.endpoint),
      ...(!isRecovery(action) && { [tagVariable]: commandTag(action, member?.name) }),
    },
    stdio: ['ignore', output, output],
    detached: true,
    cwd: folder !== undefined && existsSync(folder) ? folder : undefined,
  });
  const limitMs = commandLimitMs(recoveryMs);
  let timer: NodeJS.Timeout | undefined;
  return new Promise<CommandFailure>((resolve) => {
    child.once('error', (error) => {
      resolve(error.message);
    });
    child.once('exit', (code, signal) => {
      if (code === 0) resolve(undefined);
      else resolve(code === null ? `it was terminated by ${signal ?? '?'}` : `exit code ${code}`);
    });
    timer = setTimeout(() => {
      // The process group of `start` may contain the server.
      if (action !== 'start') killChildGroup(child.pid);
      child.unref();
      resolve(`${timeoutText} ${formatDuration(limitMs)}`);
    }, limitMs);
  }).finally(() => {
    clearTimeout(timer);
  });
}
