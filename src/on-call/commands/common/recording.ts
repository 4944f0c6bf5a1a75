/** Connects a command to the recording that its flag or its context names. */
import { withRecording } from '../../recordings/recorded-backend.ts';
import { auditLogFile } from '../../release-log/audit-log-file.ts';
import type { Backend } from '../../../locks/backend.ts';
import { printable } from '../../../base/platform/terminal/escape.ts';
import type { Io } from '../../../cli/io.ts';

interface NamedRecording {
  readonly file: string;
  readonly recorderCommand: string;
  readonly auditLog: string | undefined;
}

export function attachRecording(
  backend: Backend,
  { file, recorderCommand, auditLog }: NamedRecording,
  io: Io,
): Backend {
  const reported = new Set<string>();
  const warn = (problem: string, needsRecorder: boolean): void => {
    if (reported.has(problem)) return;
    reported.add(problem);
    io.err(`fencepost: warning: ${printable(`the recording "${file}" ${problem}`)}\n`);
    if (needsRecorder) io.err(`  to record: ${printable(recorderCommand)}\n`);
  };
  return withRecording(backend, { file, warn }, auditLog ?? auditLogFile(io.env));
}
