/** The history of one lock, joined from the server, its counter, recordings and the release log. */
import { valueOf, type Known } from '../../base/domain/known.ts';
import type { AuditRecord } from './audit-record.ts';
import type { FenceRecord, FencingToken } from './fence.ts';

export interface JoinedGrant extends FenceRecord {
  /** How long the hold lasted. A partial value is a lower bound. */
  readonly heldForMs: Known<number>;
  /** The duration was measured by polling or in whole seconds, so it may be off by that interval. */
  readonly approximate?: true;
  /** The forced release that ended it. */
  readonly release?: AuditRecord;
  /** The previous token, if this one is lower. */
  readonly fellFrom?: FencingToken | undefined;
}

/** A wall-clock interval, in RFC 3339. */
export interface Stretch {
  readonly from: string;
  readonly to: string;
}

/** A period in which no recorder observed the lock, or none tracked it, with the reason. */
export interface RecordedGap extends Stretch {
  readonly reason: string;
}

/** A recorded change of the lock whose holder was not read. */
export interface MissedChange {
  readonly at: string;
  readonly text: string;
  readonly writes: number | undefined;
  readonly tokens: bigint | undefined;
}

/** In epoch milliseconds. Without a known end, `toMs` is the end of the observation. */
export function timesOf({ seen, grantedAt, ended }: FenceRecord): {
  readonly fromMs: number | undefined;
  readonly toMs: number | undefined;
} {
  const endedAt = 'at' in ended ? ended.at : 'heldAt' in ended ? ended.heldAt : undefined;
  return {
    fromMs: epochMs(seen?.at ?? valueOf(grantedAt)),
    toMs: epochMs(endedAt ?? seen?.until),
  };
}

function epochMs(at: string | undefined): number | undefined {
  const ms = Date.parse(at ?? '');
  return Number.isNaN(ms) ? undefined : ms;
}
