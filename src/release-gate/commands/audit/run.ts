/** Implements `audit`: runs the checks and prints their results. */
import type { Limits } from '../../../locks/audit/check.ts';
import { combineChecks, findCheck, selectChecks } from '../../audit/registry.ts';
import { auditTarget, type AuditPlan, type AuditProgress } from '../../audit/run-audit.ts';
import type { Backend } from '../../../locks/backend.ts';
import { loadProfile, loadWaivers } from '../../file/audit-files.ts';
import { amount } from '../../../base/domain/amount.ts';
import type { AuditReport, Severity } from '../../../locks/model/audit/audit-report.ts';
import { formatDuration } from '../../../base/domain/duration.ts';
import { exitCodes, type ExitCode } from '../../../base/domain/errors.ts';
import type { AuditProfile } from '../../../locks/model/audit/profile.ts';
import type { LockSnapshot } from '../../../locks/model/lock.ts';
import { stringToText } from '../../../base/domain/text.ts';
import { auditDocument, auditJson, auditTestResults } from '../../reports/formats.ts';
import { writeJunit } from '../../../base/reports/writers/junit.ts';
import { writeMarkdown } from '../../../base/reports/writers/markdown.ts';
import { checkList, explainCheck } from '../../reports/checks.ts';
import { printable } from '../../../base/platform/terminal/escape.ts';
import { hang } from '../../../base/platform/terminal/width.ts';
import { auditSarif } from '../../reports/sarif.ts';
import { renderAudit } from '../../reports/table.ts';
import { reportMissing } from '../../../cli/exit.ts';
import type { Io } from '../../../cli/io.ts';
import { paintFor, progressOn, readWords, ticking } from '../../../cli/output.ts';
import { version } from '../../../cli/version.ts';
import { openEach, type TargetOptions } from '../../../cli/target-options.ts';
import { auditSuite, auditSuites } from '../../../systems/registry.ts';
import { backendVersion, provenanceOf } from '../../../cli/runs/provenance.ts';

export interface AuditOptions extends TargetOptions {
  readonly check?: readonly string[];
  readonly skip?: readonly string[];
  readonly list?: true;
  readonly keys?: true;
  readonly as?: string;
  readonly profile?: string;
  readonly waivers?: string | undefined;
  readonly failOn: Severity;
  readonly allowUnknown?: readonly string[];
  readonly lease?: number;
  /** The shortest lease that the tests of a checklist saw. A profile takes precedence. */
  readonly observedLeaseMs?: number | undefined;
  /** The locks that those tests saw. */
  readonly testedLocks?: readonly LockSnapshot[];
  readonly sampleTime?: number;
  readonly verbose?: true;
  readonly output: string;
}

/** The assumed lease length if none is configured. */
const defaultLeaseMs = 10_000;

/**
 * Describes one check in full.
 * @throws {UsageError} `unknown-check`
 */
export async function printCheck(id: string, io: Io): Promise<ExitCode> {
  const check = findCheck(combineChecks(await auditSuites()), id);
  return print(
    explainCheck(check)
      .flatMap((line) => hang(line, 9, io.columns))
      .join('\n'),
    io,
  );
}

/**
 * Audits every target, or lists the checks with `--list`.
 * @throws {UsageError} an unknown ID, or a target with no applicable checks
 * @throws {TargetError} unreachable
 */
export async function audit(options: AuditOptions, io: Io): Promise<ExitCode> {
  const unnamed = options.keys === true ? 'keys' : options.list === true ? 'all' : 'server';
  const { check, skip = [], as } = options;
  const suites = await auditSuites();
  const allChecks = combineChecks(suites);
  const checks = selectChecks(allChecks, check, skip, unnamed, as !== undefined);
  if (options.list === true) return print(checkList(checks, options.output), io);
  const profile = await loadProfile(options.profile, io.env, suites);
  const plan: AuditPlan = {
    checks,
    ...(options.as === undefined ? {} : { application: stringToText(options.as) }),
    limits: {
      ...leaseLimit(options, profile),
      ...(profile === undefined ? {} : { overrides: profile.overrides, groups: profile.groups }),
    },
    failOn: options.failOn,
    sampleMs: options.sampleTime,
    testedLocks: options.testedLocks,
    waivers: await loadWaivers(options.waivers, io.env, allChecks),
    allowUnknown: new Set((options.allowUnknown ?? []).map((id) => findCheck(allChecks, id).id)),
  };
  const { reports, several, failure } = await auditEach(options, plan, io);
  for (const note of new Set(reports.flatMap(({ idleWaivers = [] }) => idleWaivers)))
    io.err(`fencepost: ${printable(note)}\n`);
  await print(await rendered(reports, { ...options, several }, io), io);
  const has = (verdict: AuditReport['verdict']): boolean =>
    reports.some((report) => report.verdict === verdict);
  if (has('failed')) return exitCodes.violated;
  return failure ?? (has('unknown') ? exitCodes.inconclusive : exitCodes.ok);
}

interface Audited {
  readonly reports: readonly AuditReport[];
  /** Whether more than one target was named. */
  readonly several: boolean;
  /** Exit code of a target that could not be audited; it was reported on stderr. */
  readonly failure: ExitCode | undefined;
}

/** Audits the targets in sequence. A failed target does not stop the others. */
async function auditEach(options: AuditOptions, plan: AuditPlan, io: Io): Promise<Audited> {
  const targets = await openEach(options, io);
  const several = targets.length > 1;
  const reports: AuditReport[] = [];
  let failure: ExitCode | undefined;
  try {
    for (const target of targets) {
      try {
        if ('failure' in target) throw target.failure;
        reports.push(await auditOne(target.backend, plan, io));
      } catch (error) {
        if (!several || io.signal.aborted) throw error;
        const code = reportMissing(error, io);
        if (failure !== exitCodes.target) failure = code;
      }
    }
  } finally {
    await Promise.allSettled(
      targets.flatMap((target) => ('failure' in target ? [] : [target.backend.close()])),
    );
  }
  return { reports, several, failure };
}

function auditOne(backend: Backend, plan: AuditPlan, io: Io): Promise<AuditReport> {
  const progress: AuditProgress = {};
  return ticking(
    progressOn(io),
    (elapsedMs) => progressWords(progress, elapsedMs),
    async () => {
      const report = await auditTarget(
        await auditSuite(backend.kind),
        backend,
        plan,
        io.signal,
        progress,
      );
      const version = await backendVersion(backend, io.signal);
      const versions = version === undefined ? {} : { [backend.kind]: version };
      return { ...report, deployment: { ...provenanceOf(report.target, io.env), versions } };
    },
  );
}

function leaseLimit(
  { lease, observedLeaseMs }: AuditOptions,
  profile: AuditProfile | undefined,
): Pick<Limits, 'leaseMs' | 'leaseFrom'> {
  if (lease !== undefined) return { leaseMs: lease, leaseFrom: '--lease' };
  if (profile?.leaseMs !== undefined) return { leaseMs: profile.leaseMs, leaseFrom: profile.file };
  if (observedLeaseMs === undefined) return { leaseMs: defaultLeaseMs };
  return { leaseMs: observedLeaseMs, leaseFrom: 'observed in the tests' };
}

function progressWords({ tally, locks }: AuditProgress, elapsedMs: number): string {
  if (locks === undefined) return readWords(tally?.read ?? 0);
  return `${amount(locks, 'lock')}; querying the servers: ${formatDuration(elapsedMs)}…`;
}

async function rendered(
  reports: readonly AuditReport[],
  { output, several, verbose }: AuditOptions & Pick<Audited, 'several'>,
  io: Io,
): Promise<string> {
  switch (output) {
    case 'json':
      return auditJson(reports, several);
    case 'md':
      return reports.map(auditDocument).map(writeMarkdown).join('\n').trimEnd();
    case 'junit':
      return writeJunit(auditTestResults(reports)).trimEnd();
    case 'sarif':
      return auditSarif(reports, version());
    default: {
      const how = { paint: await paintFor(io), columns: io.columns, verbose: verbose === true };
      return reports.map((report) => renderAudit(report, how).join('\n')).join('\n\n');
    }
  }
}

async function print(text: string, io: Io): Promise<ExitCode> {
  await io.out(`${text}\n`);
  return exitCodes.ok;
}
