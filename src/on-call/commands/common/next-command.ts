/** Builds the commands that `ls`, `show` and the plans suggest. */
import type { LockDetail, LockRef } from '../../../locks/model/lock.ts';
import { editFlags } from '../../release/edit-flags.ts';
import type { SuggestedRelease } from '../../release/suggestion.ts';
import { shellQuote } from '../../../base/platform/terminal/escape.ts';
import { refFlags, type LockRefOptions } from './lock-ref.ts';
import { targetFlag, type TargetOptions } from '../../../cli/target-options.ts';
import { recordingFlag } from './recording-option.ts';
import { commandArgument } from '../../../cli/output-redactor.ts';

type Options = TargetOptions & LockRefOptions;

/**
 * Returns the command that plans a suggested release.
 * @param isHolderKnown evidence shows whether the holder runs, so the operator need not say so
 */
export function planReleaseCommand(
  { ref, expect, isBlocker, endSession, edit }: SuggestedRelease,
  options: Options,
  isHolderKnown: boolean,
): string {
  const flags = [...(endSession ? ['--end-session'] : []), ...expectFlag(expect)];
  if (isBlocker) return aboutLock('release', ref.name, [...targetFlag(options), ...flags]);
  return releaseCommand({ ref }, withConvention(options, ref), [
    ...flags,
    ...editFlags(edit),
    isHolderKnown ? '--reason "…"' : '--holder-stopped "…"',
  ]);
}

/** Adds the convention that a suggestion requires. */
export function withConvention(options: Options, { convention }: LockRef): Options {
  return convention === undefined ? options : { ...options, convention };
}

/** Binds a command to the grant that was seen, so that it cannot affect a later holder. */
export function expectFlag(expect: string | undefined): readonly string[] {
  return expect === undefined ? [] : ['--expect', shellQuote(expect)];
}

export function confirmFlag(name: string): readonly string[] {
  return ['--confirm', commandArgument(name, 'LOCK_NAME')];
}

export function waitCommand(lock: LockDetail, options: Options): string {
  return releaseCommand(lock, options, ['--wait-expiry', ...expectFlag(lock.identity?.expect)]);
}

/** Returns a `release` command. It only plans unless `more` has `--execute`. */
export function releaseCommand(
  { ref }: Pick<LockDetail, 'ref'>,
  options: Options,
  more: readonly string[],
): string {
  return aboutLock('release', ref.name, [
    ...targetFlag(options),
    ...recordingFlag(options),
    ...refFlags(options, ref),
    ...more,
  ]);
}

/** Returns a `clean` command for these leftovers. It only plans unless `more` has `--execute`. */
export function cleanCommand(
  { ref, leftovers }: LockDetail,
  options: Options,
  more: readonly string[] = [],
): string {
  return aboutLock('clean', ref.name, [
    ...targetFlag(options),
    ...refFlags(options, { name: ref.name }),
    ...(leftovers === undefined ? [] : ['--expect', leftovers.identity.expect]),
    ...more,
  ]);
}

/** A name that looks like an option goes last, after `--`. */
export function aboutLock(command: string, name: string, flags: readonly string[]): string {
  // `release` and `clean` refuse a name that looks like a pattern.
  const literal = name.replaceAll('*', '\\x2a').replaceAll('?', '\\x3f');
  const quoted = commandArgument(name, 'LOCK_NAME');
  const word = quoted === shellQuote(name) ? shellQuote(literal) : quoted;
  const words = name.startsWith('-') ? [...flags, '--', word] : [word, ...flags];
  return ['fencepost', command, ...words].join(' ');
}
