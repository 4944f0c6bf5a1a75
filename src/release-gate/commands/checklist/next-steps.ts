/** Adapts the command for missing evidence to the user's files and options. */
import { existsSync } from 'node:fs';
import { nextCommand } from '../../checklist/next-command.ts';
import type { AuditSuite } from '../../../locks/audit/suite.ts';
import type { Checklist, ChecklistReport } from '../../model/checklist.ts';
import { shellQuote } from '../../../base/platform/terminal/escape.ts';
import type { ChecklistOptions } from './options.ts';
import type { SavedEvidence } from '../../checklist/evidence.ts';

export function nextSteps(
  report: ChecklistReport,
  checklist: Checklist,
  suites: readonly AuditSuite[],
  {
    audit = [],
    runs,
    files,
  }: Pick<ChecklistOptions, 'audit' | 'runs'> & Pick<SavedEvidence, 'files'>,
): ChecklistReport['next'] {
  const auditFile = unusedAuditFile();
  const runsFolder = runs === 'fencepost-runs' ? undefined : runs;
  const collect = nextCommand(report, {
    auditFile,
    runsFolder,
    column: report.lockServices[0]?.system ?? columnOf(checklist, suites),
    scenarioArgument: (name) => scenarioArgument(name, files),
  });
  if (collect === '') return undefined;
  const audits = collect.startsWith('fencepost audit') ? [...audit, auditFile] : audit;
  const words = [
    checklist.file,
    ...audits.flatMap((file) => ['--audit', file]),
    ...(runsFolder === undefined ? [] : ['--runs', runsFolder]),
  ];
  return { collect, evaluate: `fencepost checklist ${words.map(shellQuote).join(' ')}` };
}

/** An existing file may hold the audit of another server. */
function unusedAuditFile(): string {
  let file = 'audit.json';
  for (let number = 2; existsSync(file); number += 1) file = `audit-${number}.json`;
  return file;
}

/** An older file does not name its lock service, but its checks belong to one. */
function columnOf({ points }: Checklist, suites: readonly AuditSuite[]): string | undefined {
  return suites.find((suite) =>
    [...points].some(([id, { checks }]) =>
      checks.some((check) => suite.checklist[id]?.includes(check)),
    ),
  )?.kinds[0];
}

/** The team's own file takes precedence over a built-in scenario. */
export function scenarioArgument(name: string, known: SavedEvidence['files']): string {
  const own = known.find((one) => one.name === name && !one.isApplication);
  if (own !== undefined) return own.file;
  const files = [`scenarios/${name}`, `./${name}`].flatMap((path) => [
    `${path}.yaml`,
    `${path}.yml`,
  ]);
  return files.find((file) => existsSync(file)) ?? (name.startsWith('-') ? `./${name}` : name);
}
