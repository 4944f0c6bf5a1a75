/** The saved evidence, and how each piece relates to the checklist's lock service. */
import type { Checklist, GatedService, SavedAudit } from '../model/checklist.ts';
import type { PointId } from '../../locks/model/audit/point-ids.ts';
import type { CaseServers, ChaosResult } from '../../chaos/result/result.ts';
import {
  isSameService,
  schemeOf,
  withoutAccount,
  type CoveredCode,
  type SourceChange,
  type TestedSource,
} from '../../base/domain/provenance.ts';
import type { LockRecords } from '../../chaos/store/lock-records.ts';
import type { Waiver } from '../../locks/model/audit/waiver.ts';
import { formatDuration } from '../../base/domain/duration.ts';

/** A scenario or an application file that tests the team's code. */
export interface SubjectFile {
  readonly name: string;
  readonly file: string;
  readonly isApplication: boolean;
  /** The kinds of target that the file can use. Empty for any. */
  readonly kinds: readonly string[];
  /** Undefined if the file lists no faults. */
  readonly faults?: readonly string[] | undefined;
  /** Whether a result came from this file, and not from another with the same name. */
  readonly isSource: (source: TestedSource) => boolean;
}

export interface SavedEvidence {
  readonly nowMs: number;
  readonly changeSince: (source: TestedSource | undefined) => SourceChange | undefined;
  /** The same, without the changes to application files. A saved trial records what it needs of its own file. */
  readonly codeChangeSince?: (source: TestedSource) => SourceChange | undefined;
  readonly coverageOf?: (source: TestedSource) => CoveredCode | undefined;
  readonly audits: readonly SavedAudit[];
  readonly results: readonly ChaosResult[];
  /** The locks that tests saw, the oldest first. */
  readonly lockRecords?: readonly LockRecords[];
  readonly files: readonly SubjectFile[];
  readonly waivers: readonly Waiver[];
  /** The scenarios in the same folders that have only built-in or example workers. */
  readonly examples?: readonly Pick<SubjectFile, 'name' | 'file'>[];
  /** The point under which `checklist init` lists a check of some system. */
  readonly usualPointOf?: (check: string) => PointId | undefined;
  /** The server faults that each kind of target cannot have. */
  readonly impossibleFaults?: ReadonlyMap<string, readonly string[]>;
  /** The exit code of a step of `--collect` that gave no verdict. */
  readonly collectFailure?: number | undefined;
  /** Resolves a kind of target or a URL scheme. `system` is the same for all topologies of a product. */
  readonly identify: (
    word: string,
  ) => { readonly kind: string; readonly system: string } | undefined;
}

export interface ServiceEvidence extends SavedEvidence {
  /** Empty if neither the checklist file nor an audit names a lock service. */
  readonly services: readonly GatedService[];
  /** The checks that need no result of their own, each with the reason. */
  readonly leftToTests?: ReadonlyMap<string, string>;
}

/**
 * How relevant the servers of a result are, from the least relevant:
 * - `other-system` answers nothing
 * - `lab` and the team's `other-servers` answer for the code
 * - `deployment` is the lock service itself, or a copy from the team's Compose file
 */
export const standings = ['other-system', 'lab', 'other-servers', 'deployment'] as const;
export type Standing = (typeof standings)[number];

export function withServices({ lock }: Checklist, saved: SavedEvidence): ServiceEvidence {
  const audited = newestAudits(saved.audits).map(auditedServers);
  const own = audited.filter(({ place }) => place !== 'lab');
  const services = (own.length > 0 ? own : audited).map(({ kind = '', place, target }) => ({
    system: saved.identify(kind)?.kind ?? kind,
    target: place === 'live' ? target : undefined,
  }));
  return { ...saved, services: lock === undefined ? services : [lock] };
}

export function standingOf(
  { kind, place, target = '' }: Pick<CaseServers, 'kind' | 'place' | 'target'>,
  { services, identify }: ServiceEvidence,
): Standing {
  if (kind === undefined) return 'lab';
  const alike = services.filter(
    ({ system }) => identify(system)?.system === identify(kind)?.system,
  );
  if (services.length > 0 && alike.length === 0) return 'other-system';
  if (place === 'lab') return 'lab';
  if (alike.some((one) => isSameService(one.target ?? '', target))) return 'deployment';
  if (place === undefined) return 'lab';
  const couldBe = (one: GatedService): boolean =>
    one.target === undefined || (place === 'compose' && one.system === identify(kind)?.kind);
  return services.length === 0 || alike.some(couldBe) ? 'deployment' : 'other-servers';
}

/** The files that can use the checklist's lock system. */
export function gatedFiles({ files, services, identify }: ServiceEvidence): readonly SubjectFile[] {
  const systems = [undefined, ...services.map(({ system }) => identify(system)?.system)];
  const fits = (kind: string): boolean =>
    services.length === 0 || systems.includes(identify(kind)?.system);
  return files.filter(({ kinds }) => kinds.length === 0 || kinds.some(fits));
}

export function hasApplicationFile(evidence: ServiceEvidence): boolean {
  return gatedFiles(evidence).some(({ isApplication }) => isApplication);
}

export function auditedServers({ target, deployment }: SavedAudit): CaseServers {
  const { place = 'live', versions = {}, source } = deployment ?? {};
  return {
    kind: schemeOf(target),
    place,
    target: withoutAccount(target),
    source,
    versions: Object.values(versions),
  };
}

/** The lab has its own configuration, so an audit of the lab does not count if the checklist names a target. */
export function auditCounts(audit: SavedAudit, evidence: ServiceEvidence): boolean {
  const standing = standingOf(auditedServers(audit), evidence);
  return standing === 'lab'
    ? evidence.services.every(({ target }) => target === undefined)
    : standing !== 'other-system';
}

/** The newest audit of each target. */
export function newestAudits<Audit extends SavedAudit>(audits: readonly Audit[]): readonly Audit[] {
  const sorted = audits.toSorted((a, b) => a.at.localeCompare(b.at));
  return [...new Map(sorted.map((audit) => [withoutAccount(audit.target), audit])).values()];
}

/** Undefined if the evidence is recent enough. */
export function staleText(at: string, maxAgeMs: number, nowMs: number): string | undefined {
  const ageMs = nowMs - Date.parse(at);
  if (ageMs <= maxAgeMs) return undefined;
  return `${formatDuration(ageMs)} old (maxAge is ${formatDuration(maxAgeMs)})`;
}

export function shortestMaxAgeMs({ points }: Checklist): number {
  return Math.min(...[...points.values()].map(({ maxAgeMs }) => maxAgeMs));
}
