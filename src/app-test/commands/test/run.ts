/** Implements `test`: read the file, check consent, run, and write the reports. */
import type { ServersRequest } from '../../testbed/servers.ts';
import { SavedData } from '../../testbed/saved-data.ts';
import {
  selectApplicable,
  selectCore,
  selectFaults,
  type FaultSelection,
} from '../../baseline/fault-selection.ts';
import { noteSchedule } from '../../baseline/schedule-advice.ts';
import type { Dependency } from '../../file/dependencies.ts';
import { readAppFile } from '../../file/read.ts';
import { invariantsOf } from '../../file/invariants.ts';
import { runAppTest } from '../../sweep/runner.ts';
import type { TestRequest } from '../../sweep/test-state.ts';
import { makeRunFolder, newRunId, writeRunFile } from '../../../chaos/store/run-folder.ts';
import { amount } from '../../../base/domain/amount.ts';
import type { ExitCode } from '../../../base/domain/errors.ts';
import { displayTarget } from '../../../base/domain/target.ts';
import { shellQuote, printable } from '../../../base/platform/terminal/escape.ts';
import { schemaVersion, toJsonText } from '../../../base/platform/terminal/json.ts';
import type { Io } from '../../../cli/io.ts';
import { targetFlag } from '../../../cli/target-options.ts';
import { version } from '../../../cli/version.ts';
import { publishReport, requirePlaces } from '../../../cli/runs/report-files.ts';
import { watchRewrites } from '../../../chaos/store/rewritten-files.ts';
import { savePermission } from '../../../chaos/clear-faults.ts';
import { chooseLockService, type ChosenServers } from './consent.ts';
import { lockChannel } from '../../../chaos/model/app-report.ts';
import { rememberedLockNames, rememberLockNames } from '../../lock/remembered-names.ts';
import { checkWrites, isNamed } from '../../../cli/runs/write-check.ts';
import { writesOfTest } from './written-servers.ts';
import { confirmLiveServers } from './live-servers.ts';
import { defaultAppFile, type TestOptions } from './options.ts';
import { notePrinter, timedProgress } from '../../../cli/runs/progress.ts';
import { systemsFor } from '../../../chaos/services/services.ts';
import { identityOf } from './identity.ts';
import { keepLockRecords, openLockRecorder } from './lock-records.ts';
import { openSavedTrials } from './resume.ts';
import { appSystems, chaosSystems, labRecipe, parseTarget } from '../../../systems/registry.ts';
import { preflight, type Clearance } from '../../../cli/runs/preflight.ts';
import { outageSummary, renderCommands } from '../../../cli/runs/outage-text.ts';
import { serverFaultsFor, trialSequence } from '../../../chaos/services/server-faults.ts';
import type { ProgressLine } from '../../../cli/output.ts';
import { faultsIn } from '../../../chaos/server-faults/outage-plan.ts';
import { labServersFor, labSpecOf, temporaryServersFor } from '../../testbed/temporary-servers.ts';
import { composePlanText } from '../../../chaos/model/compose-report.ts';
import { isolationFlags, temporaryFlags } from '../../../cli/shared-options.ts';
import { provenanceOf } from '../../../cli/runs/provenance.ts';
import { isServerFault } from '../../../chaos/fault-table/table.ts';
import { faultsInOptions, knownFaults, requireKnownFaults } from './fault-names.ts';
import { testPublication } from './report.ts';

export async function runTest(path: string, options: TestOptions, io: Io): Promise<ExitCode> {
  const systems = await appSystems();
  const faultNames = await knownFaults(options, io);
  requireKnownFaults(options, faultNames);
  const file = readAppFile(path, { env: io.env, systems, faultNames });
  requirePlaces(options);
  const progress = timedProgress(io);
  const testOn = async (chosen: ChosenServers): Promise<ExitCode> => {
    const request = await readRequest({ ...chosen, file, systems }, options, io, progress);
    noteSchedule(request, file.app.period);
    if (options.collecting === undefined || request.faults.length > 0)
      return runRequest(path, request, { options, io, progress });
    for (const { fault, reason } of request.skippedFaults)
      request.onNote?.(`${fault} is skipped: ${reason}`);
    return 0;
  };
  return options.compose === undefined
    ? testOn(await chooseLockService(file, systemsFor(systems, 'lock'), options, io))
    : (await import('./compose.ts')).withTestCopy({ file, systems }, options, io, testOn);
}

type Request = ServersRequest & FaultSelection & ChosenServers;

async function runRequest(
  path: string,
  request: Request,
  { options, io, progress }: { options: TestOptions; io: Io; progress: ProgressLine },
): Promise<ExitCode> {
  const { file, compose } = request;
  const { permitted, servers, commands } = await checkServers(request, options, io);
  const plan = planOf(request, options);
  const planJson = (more?: object): string =>
    `${toJsonText({ schemaVersion, kind: 'application', name: file.name, ...plan, compose, ...more })}\n`;
  if (options.dryRun === true) {
    const serversText = printable(composePlanText(compose)) + renderCommands(commands, 'trial');
    const text = serversText + planText(file.name, plan);
    await io.out(options.output === 'json' ? planJson({ serverCommands: commands }) : text);
    return 0;
  }
  if (commands && commands.mostDown > 0) io.err(`fencepost: ${outageSummary(commands, 'trial')}\n`);
  const runId = newRunId(new Date());
  const folder = makeRunFolder(options.out, runId);
  writeRunFile(folder, 'plan.json', planJson());
  savePermission(folder, permitted);
  const savedData = new SavedData({
    env: io.env,
    ownPaths: [path, folder],
    refresh: options.refreshData,
  });
  const deployment = provenanceOf(request.target && displayTarget(request.target), io.env, compose);
  const lockRecorder = await openLockRecorder(options, io.env);
  const letExit = io.holdExit();
  try {
    const run = { ...request, ...identityOf(path, request, options, folder), runId, folder };
    const report = await runAppTest({
      ...run,
      savedTrials: openSavedTrials(path, { ...run, deployment }, options),
      rewrittenFiles: watchRewrites(path, run.origin.source, folder),
      savedData,
      lockRecorder,
      servers,
      restoresKeys: isNamed(lockChannel, options.allowWrites),
      knownLockNames: request.target && rememberedLockNames(io.env, path),
      // Each side of a partition needs an address. Otherwise the program gets the URL as it was written.
      ...(servers && request.faults.includes('partition') && { target: servers.target }),
      signal: io.signal,
      tool: version(),
      command: replayCommand(path, request, options),
      ...sweepOptionsOf(options),
      // A fault that the user names runs wholly on the user's servers.
      sparesPrimary: request.isDefault === true,
      parallelism: compose === undefined ? options.jobs : 1,
    });
    keepLockRecords(lockRecorder, report, folder);
    progress.clear();
    if (request.target === undefined) rememberLockNames(io.env, path, report.lock.names);
    return await publishReport(testPublication({ ...report, deployment }, folder), options, io);
  } finally {
    progress.clear();
    savedData.close();
    letExit();
  }
}

type SweepOptions = Partial<TestRequest> &
  Pick<
    TestRequest,
    'listOnly' | 'only' | 'naturalExpiry' | 'failFast' | 'deadlineMs' | 'maxPoints' | 'maxPairs'
  >;

function sweepOptionsOf(options: TestOptions): SweepOptions {
  return {
    listOnly: options.list === true,
    only: options.only,
    naturalExpiry: options.naturalExpiry === true,
    failFast: options.failFast === true,
    maxPoints: options.maxPoints,
    maxPairs: options.maxPairs,
    targetPath: options.primaryName,
    ...options.collecting,
    deadlineMs: options.deadline,
  };
}

/** Chooses the faults. */
async function readRequest(
  chosen: ChosenServers & Pick<Request, 'file' | 'systems'>,
  options: TestOptions,
  io: Io,
  progress: ProgressLine,
): Promise<Request> {
  const base = {
    ...chosen,
    chaos: await chaosSystems(),
    parseTarget,
    labRecipe,
    env: io.env,
    isIsolated: options.isolation,
    onProgress: progress.show,
    onNote: notePrinter(progress, io),
  };
  return { ...base, ...(await selectionOf(base, options)) };
}

function selectionOf(request: ServersRequest, options: TestOptions): Promise<FaultSelection> {
  if (options.isCore) return selectCore(request);
  const wanted = faultsInOptions(options) ?? request.file.faults;
  return options.collecting
    ? selectApplicable(wanted ?? [], request)
    : selectFaults(wanted, request);
}

/** Checks that the servers may be written to, that the lab can start them, and that the target permits their faults. */
async function checkServers(
  request: ServersRequest & FaultSelection,
  options: TestOptions,
  io: Io,
): Promise<Clearance> {
  await checkWrites(writesOfTest(request), options, io);
  await confirmLiveServers(request, options, io);
  for (const entry of labServersFor(request)) await labSpecOf(request, entry);
  const { chaos, systems, target, permissions } = request;
  const wanted = request.faults.filter(isServerFault);
  const known = await serverFaultsFor(systems, target?.kind ?? '', permissions?.faults);
  const sequences = wanted.map((fault) => trialSequence(fault, known));
  const faults = faultsIn(sequences).map(({ name }) => name);
  return preflight(
    { systems: chaos, target, permissions, protocols: [], faults, sequences },
    options,
    io,
  );
}

/** Commands and URLs are omitted, because they may contain credentials. */
function planOf(
  request: ServersRequest & FaultSelection,
  { maxPoints, maxPairs, naturalExpiry, allowWrites }: TestOptions,
): Readonly<Record<string, readonly string[]>> {
  const { file, target } = request;
  const temporary = temporaryServersFor(request);
  const others = Object.entries(file.dependencies).filter(([name]) => !temporary.has(name));
  const hasKeys = target !== undefined && !systemsFor(request.systems, 'sql').includes(target.kind);
  const restoresKeys = hasKeys && isNamed(lockChannel, allowWrites);
  return {
    servers: [
      ...(target === undefined ? [] : [`lock: ${displayTarget(target)}`]),
      ...[...temporary].map(([name, system]) => `${name}: temporary ${system} server`),
      ...others.map(([name, dependency]) => `${name}: ${serverText(name, dependency)}`),
    ],
    faults: [
      ...request.faults,
      ...request.skippedFaults.map(({ fault, reason }) => `${fault} is skipped: ${reason}`),
    ],
    invariants: invariantsOf(file).map(({ invariant }) => invariant),
    steps: [
      `Run the ${file.app.mode} without faults to find the requests at which it can be delayed.`,
      `Test ${countText(maxPoints, 'point')} and ${countText(maxPairs, 'pair')} of each fault, with ${naturalExpiry === true ? 'natural expiry' : 'shortened leases and real pauses'}.`,
    ],
    cleanup: [
      'Kill the instances, end their leases, and remove the temporary servers.',
      restoresKeys
        ? 'Delete the keys that the test has created on your lock service. Other data on your own servers is not restored.'
        : 'Data on your own servers is not restored.',
    ],
  };
}

function countText(limit: number | undefined, noun: string): string {
  return limit === undefined ? `every ${noun}` : `up to ${amount(limit, noun)}`;
}

function serverText(name: string, { type, url, reset }: Dependency): string {
  if (url !== undefined) return `your ${type} server (requires --allow-writes ${name})`;
  if (type !== 'process') return `${type.toUpperCase()} stub`;
  return `started by your command, ${reset === undefined ? 'restarted' : 'reset'} for every trial, and not observed`;
}

function planText(name: string, plan: ReturnType<typeof planOf>): string {
  const sections = Object.entries(plan).map(([title, lines]) =>
    [`${title}:`, ...lines].join('\n  '),
  );
  return `${name}: the file is valid\n${sections.join('\n')}\n`;
}

/** The options without which the lab would start other servers. */
function labFlags({ file, lockSystem }: Request, { primaryName }: TestOptions): readonly string[] {
  return [
    ...(lockSystem === undefined || file.lock.system !== undefined
      ? []
      : ['--lock-system', lockSystem]),
    ...(primaryName === undefined ? [] : ['--primary-name', primaryName]),
  ];
}

function replayCommand(path: string, request: Request, options: TestOptions): string {
  return [
    'fencepost test',
    ...(path === defaultAppFile ? [] : [shellQuote(path)]),
    ...((options.lab ?? options.compose) ? temporaryFlags(options) : targetFlag(options)),
    ...(options.lab === true ? labFlags(request, options) : []),
    ...(options.allowWrites === undefined
      ? []
      : ['--allow-writes', shellQuote(options.allowWrites.join(','))]),
    ...(options.allow === undefined ? [] : ['--allow', options.allow.join(',')]),
    ...(options.override ?? []).flatMap((override) => ['--override', shellQuote(override)]),
    ...(options.naturalExpiry === true ? ['--natural-expiry'] : []),
    ...isolationFlags(options),
  ].join(' ');
}
