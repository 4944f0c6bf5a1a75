/** `run --worker-schema`: prints the message schema for custom workers. Contacts no server. */
import { workerJsonSchema } from '../../workers/worker-lines.ts';
import { exitCodes, type ExitCode } from '../../../base/domain/errors.ts';
import { toJsonText } from '../../../base/platform/terminal/json.ts';
import type { Io } from '../../../cli/io.ts';

export async function printWorkerSchema(io: Io): Promise<ExitCode> {
  await io.out(`${toJsonText(workerJsonSchema())}\n`);
  return exitCodes.ok;
}
