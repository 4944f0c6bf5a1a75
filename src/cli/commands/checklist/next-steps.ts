/** Adapts the command for missing evidence to the user's files and options. */
import { existsSync } from 'node:fs';
import { nextCommand } from '../../../audit/checklist/next-command.ts';
import type { AuditSuite } from '../../../audit/suite.ts';
import type { Checklist, ChecklistReport } from '../../../domain/audit/checklist.ts';
import { shellQuote } from '../../../platform/terminal/escape.ts';

export function nextSteps(
  report: ChecklistReport,
  checklist: Checklist,
  suites: readonly AuditSuite[],
  { audit = [], runs }: { readonly audit?: readonly string[]; readonly runs: string },
): ChecklistReport['next'] {
  const auditFile = unusedAuditFile();
  const runsFolder = runs === 'fencepost-runs' ? undefined : runs;
  const collect = nextCommand(report, {
    auditFile,
    runsFolder,
    column: columnOf(checklist, suites),
    scenarioArgument,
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

/** The file does not name its lock service, but its checks belong to one. */
function columnOf({ points }: Checklist, suites: readonly AuditSuite[]): string | undefined {
  return suites.find((suite) =>
    [...points].some(([id, { checks }]) =>
      checks.some((check) => suite.checklist[id]?.includes(check)),
    ),
  )?.kinds[0];
}

/** The team's own file takes precedence over a built-in scenario. */
function scenarioArgument(name: string): string {
  const files = [`scenarios/${name}`, `./${name}`].flatMap((path) => [
    `${path}.yaml`,
    `${path}.yml`,
  ]);
  return files.find((file) => existsSync(file)) ?? (name.startsWith('-') ? `./${name}` : name);
}
