/** `checklist --collect`: audits the servers, and runs what has no current result on them. */
import {
  standingOf,
  withServices,
  type SavedEvidence,
  type ServiceEvidence,
  gatedFiles,
} from '../../../audit/checklist/evidence.ts';
import { allTracks, isResultOf, type CaseTrack } from '../../../audit/checklist/tracks.ts';
import { isCollected, type WantedRun } from '../../../audit/checklist/wanted.ts';
import type { Checklist } from '../../../domain/audit/checklist.ts';
import { exitCodes, type ExitCode } from '../../../domain/errors.ts';
import { printable } from '../../../platform/terminal/escape.ts';
import { reportError } from '../../exit.ts';
import type { Io } from '../../io.ts';
import { run } from '../run/run.ts';
import { runTest } from '../test/run.ts';
import { auditChosenServers, type CollectingServers } from './collect-audit.ts';
import { folderFiles } from './folder.ts';
import { scenarioArgument } from './next-steps.ts';
import type { ChecklistOptions } from './options.ts';
import { isSameService } from '../../../domain/run/provenance.ts';
import { traitsOf } from '../../../domain/faults/table.ts';

interface Job extends WantedRun {
  readonly file: string;
  readonly column?: string | undefined;
}

/** The checklist itself reports these. */
const verdictCodes: readonly ExitCode[] = [exitCodes.ok, exitCodes.violated];

/** @returns the exit code of a step that gave no verdict, if any */
export async function collect(
  checklist: Checklist,
  read: () => Promise<SavedEvidence>,
  options: ChecklistOptions,
  io: Io,
): Promise<ExitCode | undefined> {
  const servers = await auditChosenServers(options, withServices(checklist, await read()), io);
  const evidence = withServices(checklist, await read());
  const maxAgeMs = Math.min(...[...checklist.points.values()].map((point) => point.maxAgeMs));
  const tracks = allTracks(evidence, maxAgeMs);
  let failure: ExitCode | undefined;
  for (const job of jobsOf(checklist, servers, evidence)) {
    const own = tracks.filter((track) => couldReplace(track, job, servers, evidence));
    const isCurrent = isCollected(job, own, standingOf(servers, evidence), options.allow ?? []);
    io.err(
      `fencepost: ${printable(job.file)}: ${isCurrent ? 'its saved result is current' : 'running'}\n`,
    );
    if (isCurrent) continue;
    const code = await runJob(job, servers, options, io).catch((error: unknown) =>
      reportError(error, io),
    );
    // No further fault may be injected.
    if (
      code === exitCodes.undo ||
      (code === exitCodes.violated && leftFault(evidence, await read()))
    )
      return exitCodes.undo;
    if (io.signal.aborted) return exitCodes.interrupted;
    if (!verdictCodes.includes(code)) failure ??= code;
  }
  return failure;
}

/** Whether a saved result is of the job's file and column, and not of some third cluster. */
function couldReplace(
  track: CaseTrack,
  job: Job,
  { target = '', place }: CollectingServers,
  { files }: ServiceEvidence,
): boolean {
  const isElsewhere =
    track.standing === 'other-servers' &&
    place === 'live' &&
    !isSameService(track.servers.target ?? '', target);
  return (
    !isElsewhere &&
    files.every((file) => file.file !== job.file || isResultOf(file, track)) &&
    track.cases.some(({ column }) => column === (job.column ?? column))
  );
}

/** The exit code of a violation hides a failed undo. */
function leftFault(before: SavedEvidence, after: SavedEvidence): boolean {
  const known = new Set(before.results.map(({ runId }) => runId));
  return after.results.some(({ runId, cleanup }) => cleanup !== 'done' && !known.has(runId));
}

function jobsOf(
  { points }: Checklist,
  servers: CollectingServers,
  evidence: ServiceEvidence,
): readonly Job[] {
  const { identify } = evidence;
  const fits = (kind: string): boolean =>
    [undefined, identify(servers.kind ?? '')?.system].includes(identify(kind)?.system);
  const files = folderFiles();
  const own = gatedFiles(files, {
    ...evidence,
    services: [{ system: servers.kind ?? '', target: undefined }],
  }).map(({ name, file, isApplication, faults = ['all'] }) => ({
    name,
    file,
    faults: isApplication ? faults : undefined,
  }));
  const listed = [...new Set([...points.values()].flatMap(({ scenarios }) => scenarios))]
    .map((named) => named.split('@'))
    .map(([name = '', column]) => ({
      name,
      column,
      file: scenarioArgument(name, files),
      faults: undefined,
    }))
    .filter(({ column = '' }) => fits(column));
  return [...own.filter(({ file }) => !listed.some((one) => one.file === file)), ...listed];
}

/** Its report goes to standard error, because the output is the checklist. */
function runJob(
  { file, faults, column }: Job,
  { kind }: CollectingServers,
  options: ChecklistOptions,
  io: Io,
): Promise<ExitCode> {
  const out = (text: string): Promise<void> => {
    io.err(text);
    return Promise.resolve();
  };
  const jobIo = { ...io, out, tell: out };
  const common = { ...options, out: options.runs, output: 'table' } as const;
  if (faults === undefined) {
    const matrix = column ?? kind ?? '';
    return run([file], { ...common, matrix, repeat: 1, controls: true }, jobIo);
  }
  // Some faults are only for scenarios.
  const allow = options.allow?.filter((one) => traitsOf(one).test !== undefined);
  return runTest(file, { ...common, ...(allow && { allow }), fault: faults, jobs: 1 }, jobIo);
}
