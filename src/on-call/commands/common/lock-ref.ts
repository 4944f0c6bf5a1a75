/** Identifies the lock of a command from its name and options. */
import type { LockRef } from '../../../locks/model/lock.ts';
import { parseText } from '../../../base/domain/text.ts';
import { maskSecrets } from '../../../locks/owner-secrets.ts';
import { shellQuote } from '../../../base/platform/terminal/escape.ts';
import { commandArgument } from '../../../cli/output-redactor.ts';

export interface LockRefOptions {
  readonly convention?: string;
  readonly holder?: string;
  readonly pattern?: readonly string[];
}

export function lockRef(name: string, { convention, holder }: LockRefOptions): LockRef {
  return {
    name: parseText(name),
    ...(convention === undefined ? {} : { convention }),
    // Backends report masked owners, so an owner that is typed in full must be masked to match.
    ...(holder === undefined ? {} : { holder: maskSecrets(parseText(holder)) }),
  };
}

/** Repeats the options for a suggested command, with the resolved holder. */
export function refFlags(
  { convention, pattern = [] }: LockRefOptions,
  { holder }: LockRef,
): readonly string[] {
  return [
    ...pattern.flatMap((glob) => ['--pattern', shellQuote(glob)]),
    ...(convention === undefined ? [] : ['--convention', shellQuote(convention)]),
    ...(holder === undefined ? [] : ['--holder', commandArgument(holder, 'LOCK_HOLDER')]),
  ];
}
