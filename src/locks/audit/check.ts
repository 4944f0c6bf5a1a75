/** An audit check is a pure function of facts that were read earlier. */
import type { CheckDescription, Judgement } from '../model/audit/audit-report.ts';
import type { Known } from '../../base/domain/known.ts';
import type { LockSnapshot } from '../model/lock.ts';
import type { LockGroup, Threshold } from '../model/audit/profile.ts';
import type { ApplicationRights } from '../model/audit/application-rights.ts';
import type { TargetKind } from '../../base/domain/target.ts';
import type { Text } from '../../base/domain/text.ts';

/** The fields that every system's facts have. */
export interface TargetFacts {
  readonly kind: TargetKind;
  /** The `host:port` that answered. */
  readonly server: string;
  /** When the facts were read, in ISO format, by the local clock. */
  readonly at: string;
}

/** The facts that the common checks require. */
export interface CommonFacts extends TargetFacts {
  /** The account that runs the audit. */
  readonly account: Known<Text>;
  readonly mayWrite: Known<boolean>;
  /** The permissions of the account named by `--as`. */
  readonly application?: Known<ApplicationRights>;
}

/** A bounded sample of the locks of the target. */
export interface LockSample {
  readonly locks: readonly LockSnapshot[];
  /** The number of keys read. */
  readonly read: number;
  /** The number of keys read that are not part of any lock. */
  readonly others: number;
  /** Examples of records that are named like locks but match no known convention. */
  readonly alike: readonly Text[];
  /** Whether the sample covers all locks. */
  readonly complete: boolean;
  /** Set if the sample covers only these key ranges, because the account may read no others. */
  readonly ranges?: readonly string[] | undefined;
}

/** The input of a check. */
export interface AuditFacts<S extends TargetFacts = TargetFacts> {
  readonly server: S;
  readonly locks: Known<LockSample>;
}

/** The thresholds and profile declarations that checks use. */
export interface Limits {
  /** The lease length. A pause of one tenth of it is too long. */
  readonly leaseMs: number;
  /** The source of `leaseMs`: `--lease` or a profile's path. Undefined for the default. */
  readonly leaseFrom?: string;
  /** Thresholds that the profile overrides. */
  readonly overrides?: ReadonlyMap<Threshold, number>;
  /** The lock groups of the profile, if there is one. */
  readonly groups?: readonly LockGroup[];
  /** The fence source to suggest for locks that the profile does not declare. */
  readonly suggestedFence?: string | undefined;
}

/** Names the source of the lease length, or explains how to set it. */
export function leaseSource({ leaseFrom }: Limits): string {
  return leaseFrom ?? 'assumed; set "lease" in a profile, or use audit --lease';
}

/** The profile's value of a threshold, or its default. */
export function limit({ overrides }: Limits, threshold: Threshold): number {
  return overrides?.get(threshold) ?? threshold.value;
}

export interface Check<S extends TargetFacts = CommonFacts> extends CheckDescription {
  /** The option that enables the check, if it does not run by default. */
  readonly enabledBy?: 'keys' | 'as';
  /** The topologies that it applies to. Default: all topologies of its suite. */
  readonly kinds?: readonly TargetKind[];
  /** Only an account that may write can read its evidence. */
  readonly requiresWriter?: true;
  /** Does no I/O and reads no clock. */
  judge(facts: AuditFacts<S>, limits: Limits): Judgement;
}
