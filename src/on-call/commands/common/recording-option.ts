/** `--recording`: the locks of `ls`, `show` and `release` carry what a recording knows about them. */
import type { Command } from 'commander';
import type { Backend } from '../../../locks/backend.ts';
import { shellQuote } from '../../../base/platform/terminal/escape.ts';
import type { Io } from '../../../cli/io.ts';
import { targetFlag, type OpenedTarget, type TargetOptions } from '../../../cli/target-options.ts';

export function addRecordingOption(command: Command): Command {
  return command
    .option(
      '--recording <file>',
      'add hold times and renewals from this `watch --record` file (default: that of the context)',
    )
    .setOptionValue('extendBackend', withNamedRecording);
}

/** For a suggested `ls`, `show` or `release`. */
export function recordingFlag({ recording }: TargetOptions): readonly string[] {
  return recording === undefined ? [] : ['--recording', shellQuote(recording)];
}

export async function withNamedRecording(
  { backend, context }: OpenedTarget,
  options: TargetOptions,
  io: Io,
): Promise<Backend> {
  const file = options.recording ?? context?.recording;
  if (file === undefined) return backend;
  const { attachRecording } = await import('./recording.ts');
  const recorderCommand = [
    'fencepost watch',
    ...targetFlag(context ? { ...options, context: [context.name] } : options),
    options.recording === undefined ? '--record' : `--record ${shellQuote(file)}`,
  ].join(' ');
  return attachRecording(backend, { file, recorderCommand, auditLog: options.auditLog }, io);
}
