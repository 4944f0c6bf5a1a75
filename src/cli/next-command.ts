/** The exact next command to type, as `show` and the plans print it. */
import type { LockDetail } from '../domain/lock/lock.ts';
import { shellQuote } from '../platform/terminal/escape.ts';
import { refFlags, type LockRefOptions } from './lock-ref.ts';
import { targetFlag, type TargetOptions } from './target-options.ts';

type Options = TargetOptions & LockRefOptions;

/** Plans the release of exactly the grant that was shown; undefined where nothing can be released. */
export function planReleaseCommand(lock: LockDetail, options: Options): string | undefined {
  if (lock.identity === undefined) return undefined;
  const expect = ['--expect', shellQuote(lock.identity.expect)];
  return releaseCommand(lock, options, [...expect, '--reason "…"']);
}

/** Releases what a plan is about: only a plan itself unless `more` has `--execute`. */
export function releaseCommand(
  { ref }: LockDetail,
  options: Options,
  more: readonly string[],
): string {
  return aboutLock('release', ref.name, [
    ...targetFlag(options),
    ...refFlags(options, ref),
    ...more,
  ]);
}

/** Cleans exactly what was seen to be left; only a plan unless `more` has `--execute`. */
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

/** A name that looks like an option stands last, behind the end of the options. */
export function aboutLock(command: string, name: string, flags: readonly string[]): string {
  const words = name.startsWith('-')
    ? [...flags, '--', shellQuote(name)]
    : [shellQuote(name), ...flags];
  return ['fencepost', command, ...words].join(' ');
}
