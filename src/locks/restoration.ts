/** How a backend puts back the record that a release removed. */
import type { z } from 'zod';
import { UsageError } from '../base/domain/errors.ts';
import type { ReleaseEffect } from './model/effect.ts';
import type { Preflight, ReleaseResult } from './model/release.ts';
import { holderChanged, refusedRelease } from './release-results.ts';

/** `partly-restored`: data is known to be missing or different. */
export interface Restored {
  readonly outcome: 'restored' | 'partly-restored';
  /** The effects that the undo did not reverse. */
  readonly notRestored: readonly string[];
}

export type UndoResult = ReleaseResult | Restored;

export interface Restoration {
  /** Continues "Would". */
  readonly change: string;
  /** Set if a read shows that `apply` would fail. */
  readonly obstacle: ReleaseResult | undefined;
  /** What the server would change along with the record. */
  readonly effects?: readonly ReleaseEffect[];
  /** Checks again and writes, in one atomic step. It is never retried. */
  apply(): Promise<UndoResult>;
}

export const restoredResult: Restored = { outcome: 'restored', notRestored: [] };
export const takenSince: ReleaseResult = holderChanged(
  'the lock was taken or changed after the release',
  'nothing was written',
);
export const leaseRanOut: ReleaseResult = refusedRelease(
  'the lease of the released holder has run out since',
);

/** Converts the check of an undo's permissions to `Restoration.obstacle`. */
export function deniedUndo(check: Preflight): ReleaseResult | undefined {
  return check.result === 'denied' ? refusedRelease(check.reason, check.remedy) : undefined;
}

/** Converts the same check to `Preflight.undoProblem`. */
export function undoProblemOf(check: Preflight): string | undefined {
  if (check.result !== 'denied') return undefined;
  return (check.remedy ?? '') === '' ? check.reason : `${check.reason} (${check.remedy})`;
}

/** @throws {UsageError} `no-undo` */
export function parseUndo<T>(schema: z.ZodType<T>, saved: unknown): T {
  const parsed = schema.safeParse(saved);
  if (parsed.success) return parsed.data;
  throw new UsageError('the log entry does not describe a record of this target', {
    code: 'no-undo',
    hint: 'use the target that `fencepost log -o json` shows for the release',
  });
}
