/** The `--collect` command that gets the missing evidence of a checklist. */
import { shortestMaxAgeMs } from '../../checklist/evidence.ts';
import { needsEveryOrdering } from '../../checklist/tracks.ts';
import type { ChecklistReport } from '../../model/checklist.ts';
import { contradictions } from '../../reports/decision.ts';
import { ignoreExpected } from '../../../base/domain/errors.ts';
import { isSameService } from '../../../base/domain/provenance.ts';
import { displayTarget } from '../../../base/domain/target.ts';
import { isServerFault, traitsOf } from '../../../chaos/fault-table/table.ts';
import { printable, shellQuote } from '../../../base/platform/terminal/escape.ts';
import { urlsOfEnvironment } from '../../../cli/chosen-targets.ts';
import { loadContexts } from '../../../cli/config/contexts-file.ts';
import type { Io } from '../../../cli/io.ts';
import { isolationFlags, temporaryFlags } from '../../../cli/shared-options.ts';
import { targetFlag } from '../../../cli/target-options.ts';
import { namesServers } from '../../../cli/runs/lab-options.ts';
import type { Collection, CollectSubject, CollectStep } from './collect-plan.ts';
import { defaultChecklistFile, type ChecklistOptions } from './options.ts';

/** Undefined if nothing is missing, or if it would need servers that are not known. */
export async function remedyFor(
  report: ChecklistReport,
  { checklist, evidence }: Pick<Collection, 'checklist' | 'evidence'>,
  options: ChecklistOptions,
  io: Io,
): Promise<string | undefined> {
  const servers = await serverFlags(report, options, io);
  if (servers === undefined) return undefined;
  const keepsLimits = !needsEveryOrdering(evidence, shortestMaxAgeMs(checklist));
  return [
    'fencepost checklist',
    ...(report.file === defaultChecklistFile ? [] : [shellQuote(report.file)]),
    '--collect',
    ...servers,
    ...flag('--allow-writes', options.allowWrites),
    ...flag('--override', options.override),
    ...(keepsLimits ? limitFlags(options) : []),
    ...flag('--jobs', options.jobs?.toString()),
    ...isolationFlags(options),
    ...flag('--audit', options.audit),
    ...flag('--profile', options.profile),
    ...flag('--waivers', options.waivers),
    ...flag('--runs', options.runs === 'fencepost-runs' ? undefined : options.runs),
  ].join(' ');
}

/** Only the user may decide to run every trial on the team's servers. */
export function unfitForLabText(
  { file, isApplication }: CollectSubject,
  { faults = [] }: CollectStep,
  options: ChecklistOptions,
): string {
  const allowed = (options.allow ?? []).filter(
    (fault) => !isApplication || traitsOf(fault).test !== undefined,
  );
  const tested = [...faults.filter((fault) => !isServerFault(fault)), ...allowed];
  const command = [
    `fencepost ${isApplication ? 'test' : 'run'} ${shellQuote(file)}`,
    ...targetFlag(options),
    ...flag('--fault', isApplication ? tested.join() : undefined),
    ...flag('--allow', allowed.join()),
    ...flag('--allow-writes', options.allowWrites),
    ...limitFlags(options),
    ...isolationFlags(options),
    ...flag('--override', options.override),
    ...flag('--out', options.runs === 'fencepost-runs' ? undefined : options.runs),
  ].join(' ');
  return [
    `fencepost: ${file} did not run in the lab. Correct the problem above, and collect again.`,
    '  If it runs only on your servers, use this command, and then checklist without --collect.',
    '  It can inject each allowed fault many times:',
    `    ${command}`,
  ]
    .map((line) => `${printable(line)}\n`)
    .join('');
}

function limitFlags({ maxPoints, maxPairs }: ChecklistOptions): readonly string[] {
  return [
    ...flag('--max-points', maxPoints?.toString()),
    ...flag('--max-pairs', maxPairs?.toString()),
  ];
}

function flag(name: string, values: string | readonly string[] = []): readonly string[] {
  return [values]
    .flat()
    .filter(Boolean)
    .flatMap((value) => [name, shellQuote(value)]);
}

async function serverFlags(
  report: ChecklistReport,
  options: ChecklistOptions,
  io: Io,
): Promise<readonly string[] | undefined> {
  const open = report.points
    .filter(({ state }) => state !== 'answered')
    .flatMap(({ sources }) => sources);
  // `--collect` does not test a program further while a violation of its current code stands.
  const isViolated = contradictions(report).some(
    ({ runId, isOfEarlierBuild }) => runId !== undefined && isOfEarlierBuild !== true,
  );
  const needs = open
    .flatMap(({ need }) => need ?? [])
    .filter((kind) => kind !== 'test' || !isViolated);
  const faults = isViolated ? [] : open.flatMap(({ serverFault }) => serverFault ?? []);
  if (needs.length + faults.length === 0) return undefined;
  const needsCode = needs.some((kind) => kind !== 'audit');
  const conventions = flag('--conventions', options.conventions);
  if (options.testsOnly === true) return needsCode ? ['--tests-only', ...conventions] : undefined;
  if (options.compose !== undefined) return [...temporaryFlags(options), ...conventions];
  const allow = flag('--allow', [...new Set([...(options.allow ?? []), ...faults])].join());
  if (namesServers(options)) return [...targetFlag(options), ...allow];
  const lab = labFlags(report, needsCode);
  const needsServers = faults.length > 0 || needs.includes('audit');
  const own = needsServers ? await lockServiceFlags(report, allow, options, io) : undefined;
  return (own ?? lab)?.concat(conventions);
}

function labFlags(report: ChecklistReport, needsCode: boolean): readonly string[] | undefined {
  return needsCode && report.lockServices.length > 0 ? ['--lab'] : undefined;
}

/** The checklist has the address of the lock service, but only a context or the environment has its account. */
async function lockServiceFlags(
  { lockServices }: ChecklistReport,
  allow: readonly string[],
  { config }: ChecklistOptions,
  io: Io,
): Promise<readonly string[] | undefined> {
  const contexts = await loadContexts(config, io.env).catch(ignoreExpected);
  const context = [...(contexts?.byName.values() ?? [])].find(
    (one) =>
      (allow.length === 0 || one.chaosAllowed) &&
      lockServices.some(({ target = '' }) => isSameService(target, displayTarget(one.target))),
  );
  if (context) return [...flag('--context', context.name), ...flag('--config', config), ...allow];
  return allow.length === 0 && urlsOfEnvironment(io) !== undefined ? [] : undefined;
}
