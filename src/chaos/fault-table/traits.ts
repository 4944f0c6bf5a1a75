/** The columns of the table of faults. None is optional, so a row that forgets one does not compile. */
import type { PointId } from '../../locks/model/audit/point-ids.ts';
import type { ServerAbility } from './server-command.ts';
import type { FailoverTraits } from '../../base/domain/target.ts';

/**
 * A situation that a lock must survive.
 * - `resumption`: the old holder went on with its work after a takeover
 * - `failover`: the primary or leader was replaced in the way that is most likely to lose a lock
 * - `late release`: the old holder released, and renewed if it ever does, under its successor
 * - `second input`: the two instances did different work
 */
export type Circumstance =
  | 'pause'
  | 'expiry'
  | 'takeover'
  | 'resumption'
  | 'replica loss'
  | 'failover'
  | 'late release'
  | 'second input';

/**
 * What must go wrong for a violation to occur. A team should fix them in this order. The values
 * appear in JSON, where `failover` means any server fault.
 */
export const needs = [
  'no-fault',
  'wait',
  'failed-request',
  'crash',
  'lost-lease',
  'failover',
] as const;
export type FaultNeed = (typeof needs)[number];

/** What a fault requires of a context: a command, or `chaos: destructive`. */
export type LiveNeed = ServerAbility | 'destructive';

/** The user's servers, or a copy of a Compose project. */
export interface LivePlace extends FailoverTraits {
  readonly hasFailoverCommand: boolean;
  /** The context has no `kill` command, but the system can move its leader on request. */
  readonly movesLeaderByRequest: boolean;
}

export interface ServerTraits {
  /** A `lasting` fault stays active until the engine ends it. */
  readonly kind: 'lasting' | 'instant';
  readonly runsInLab: boolean;
  /** What it requires of a context in addition to `--allow`, or why it runs only in the lab. */
  readonly live: (place: LivePlace) => readonly LiveNeed[] | string;
  /** The minimum number of servers. Undefined if it only sends requests, and so can share a lab. */
  readonly needsServers: number | undefined;
  /** It cannot take effect without a replica that the driver controls. */
  readonly needsReplica: boolean;
  /** The lab must start its servers so that `advanceClock` works. */
  readonly needsMovableClocks: boolean;
  /** A fault that is injected before this one. `--allow` for this one covers both. */
  readonly preparedBy: string | undefined;
  /** Clients must find a new primary, and a lease must outlast that for the lock to show the effect. */
  readonly replacesPrimary: boolean;
  /** The holder may be unable to reach the servers, so its lease may expire. */
  readonly endsLeases: boolean;
  /** No other fault may leave the voters without a majority. */
  readonly losesQuorum: boolean;
}

export interface TestTraits {
  /** In reports, it is followed by a request. */
  readonly heading: string;
  readonly need: FaultNeed;
  /** It runs if the user selects no faults. */
  readonly isDefault: boolean;
  /** B must be able to take over a recognized lock. */
  readonly needsLock: boolean;
  /** The instance whose work it can abort. A correct program may then leave other data than in a serial run. */
  readonly aborts: 'A' | 'B' | 'either' | undefined;
  /** Its trials aim at the lock client, so a breach of the contract can fail them without damage to the data. */
  readonly testsClient: boolean;
  /** A fault of which it is another form. `under` and `tolerate` for that one cover it too. */
  readonly formOf: string | undefined;
  /** Many programs do not behave as it requires. Their test can pass without it, unless the user named it. */
  readonly fitsOnlySome: boolean;
  /** One injection serves all its trials. */
  readonly sharesOutage?: boolean;
}

export interface StatementTraits {
  /** Such as `the primary crashes`. */
  readonly event: string;
  /** Saved plans depend on this order, so a new fault gets the next number. */
  readonly position: number;
  /** It runs if the file selects no faults. Saved plans depend on this too. */
  readonly isDefault: boolean;
}

export interface FaultTraits {
  /** Undefined if it acts only on a client. It then runs everywhere, and needs no permission. */
  readonly servers: ServerTraits | undefined;
  /** A step of a scenario can inject it. */
  readonly isStep: boolean;
  /** It can end a lock without a release or an observed expiry, so a lost lock proves no foreign release. */
  readonly mayEndLock: boolean;
  /** Undefined if `run` generates no script with it for the user's statements. */
  readonly statements: StatementTraits | undefined;
  /** Undefined if `test` does not have it. */
  readonly test: TestTraits | undefined;
  /** A result counts for each of these that it was seen to produce. */
  readonly standsFor: readonly Circumstance[];
  /** The checklist points that its results can answer or fail. Every fault counts for `fault-tests`. */
  readonly points: readonly PointId[];
}
