/** `fencepost test init --detect`: runs a program on temporary servers, and writes its application file. */
import { mkdtempSync, rmSync, existsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { withAttemptsDeclared } from '../../detect/attempts.ts';
import type { ProbeResult } from '../../detect/probe.ts';
import { suggestedSteps } from '../../detect/commands.ts';
import {
  observeProgram,
  verify,
  withFoundEnqueue,
  type RequestFor,
  type Verified,
  observeRecorded,
} from '../../detect/detect.ts';
import { draftText, type AppFileDraft } from '../../detect/draft.ts';
import { learnSession, type LearnedSession } from '../../detect/har/learn.ts';
import { readProject } from '../../detect/project.ts';
import { serverTraits } from '../../detect/server-traits.ts';
import { parseAppFile } from '../../file/read.ts';
import { SavedData } from '../../testbed/saved-data.ts';
import type { TestbedRequest } from '../../testbed/servers.ts';
import { Inconclusive } from '../../../chaos/services/inconclusive.ts';
import { requireCleanJournals } from '../../../chaos/dirty-journals.ts';
import { hideLateSecrets } from '../../../chaos/store/late-secrets.ts';
import { newRunId } from '../../../chaos/store/run-folder.ts';
import { exitCodes, Interrupted, type ExitCode } from '../../../base/domain/errors.ts';
import type { AppProblem } from '../../../chaos/model/app-report.ts';
import { printable, shellQuote } from '../../../base/platform/terminal/escape.ts';
import {
  parseStoredTarget,
  appSystems,
  chaosSystems,
  labRecipe,
  parseTarget,
} from '../../../systems/registry.ts';
import type { Io } from '../../../cli/io.ts';
import { fixedAddressOf } from '../../file/fixed-addresses.ts';
import { firstDraft } from './first-draft.ts';
import { askForInput, type DetectInput } from './detect-input.ts';
import { summaryLines } from './detect-summary.ts';
import { nextTestCommand, requireWritable, writeAppFile } from './init.ts';
import type { InitOptions } from './options.ts';
import { isolationFlags, temporaryFlags } from '../../../cli/shared-options.ts';
import { notePrinter, timedProgress } from '../../../cli/runs/progress.ts';
import { requireNetworkSupport } from '../../../chaos/network/tools.ts';
import { requireNoAllowedDatabase } from './isolation.ts';
import { requireDeclaredAddresses } from './stray-addresses.ts';
import type { ComposeCopy } from '../../../chaos/lab/compose/start-copy.ts';
import { temporaryServersFor } from '../../testbed/temporary-servers.ts';
import { timeoutSignal } from '../../../base/domain/waiting.ts';
import type { ProgressLine } from '../../../cli/output.ts';

export async function detectAppFile(
  words: readonly string[],
  options: InitOptions,
  io: Io,
): Promise<ExitCode> {
  requireWritable(options);
  if (options.isolation)
    await requireNetworkSupport(io.env, (line) => {
      io.err(`fencepost: ${line}\n`);
    });
  const project = readProject(process.cwd(), io.env);
  const suggestions = suggestedSteps(project, words);
  const input = await askForInput(options, suggestions, project, io);
  const first = firstDraft(words, input, project, options, io);
  await requireCleanJournals(io.env, parseStoredTarget);
  const run = (copy?: ComposeCopy): Promise<ExitCode> =>
    detect({ first, input, suggestions, copy }, options, io);
  return options.compose === undefined
    ? run()
    : (await import('./compose.ts')).withDetectionCopy(first.servers, options, io, run);
}

interface Detection {
  readonly first: AppFileDraft;
  readonly input: DetectInput;
  readonly suggestions: readonly string[];
  readonly copy: ComposeCopy | undefined;
}

async function detect(
  { first, input, suggestions, copy }: Detection,
  options: InitOptions,
  io: Io,
): Promise<ExitCode> {
  const folder = mkdtempSync(join(tmpdir(), 'fencepost-detect-'));
  const progress = timedProgress(io);
  const signal = withDeadline(io.signal, options.deadline);
  const file = draftWriter(options, progress, io);
  const savedData = new SavedData({ env: io.env, ownPaths: [options.file, folder] });
  const onNote = notePrinter(progress, io);
  const requestFor = await requester(options.file, folder, io, {
    savedData,
    onProgress: progress.show,
    onNote,
    copy,
    signal,
    isIsolated: options.isolation,
  });
  const letExit = io.holdExit();
  let problems: readonly AppProblem[] = [];
  let latest = first;
  try {
    const { learned, seen, verified } = await withAttemptsDeclared(first, onNote, (draft) =>
      study((latest = draft), input, requestFor, file),
    );
    ({ problems } = verified);
    progress.clear();
    file.write(verified.draft);
    const isSaved = await savedData.handOver(() => requestFor(verified.draft));
    const lines = [
      ...(learned?.lines ?? []),
      ...summaryLines(verified, seen),
      ...(isSaved ? ['Setup:      its data was saved for the test'] : savedData.speedHints),
      '',
      ...nextSteps(verified, learned, options),
    ];
    await io.out(printable(`${lines.join('\n')}\n`));
  } catch (error) {
    if (io.signal.aborted) throw new Interrupted({ definite: true });
    if (signal.aborted)
      problems = [
        { code: 'not-finished', message: 'detection reached its --deadline', hint: file.remedy() },
      ];
    else if (error instanceof Inconclusive)
      problems = [
        error.problem,
        ...addressProblems(latest),
        ...unusedSuggestions(input, suggestions),
      ];
    else throw error;
  } finally {
    progress.clear();
    savedData.close();
    letExit();
    if (problems.length === 0) rmSync(folder, { recursive: true, force: true });
    else hideLateSecrets(folder);
  }
  return reportProblems(problems, folder, io);
}

async function study(
  first: AppFileDraft,
  { recorded }: DetectInput,
  requestFor: RequestFor,
  file: DraftWriter,
): Promise<{ learned: LearnedSession | undefined; seen: ProbeResult; verified: Verified }> {
  const learned = recorded && (await learnSession(first, recorded, requestFor, file.writeEarly));
  const { draft, seen: probed } = await (learned
    ? observeRecorded(learned.draft, requestFor)
    : observeProgram(first, requestFor));
  const enqueuing = await withFoundEnqueue(draft, probed, requestFor);
  const seen = enqueuing === draft ? probed : { ...probed, periodMs: undefined };
  return { learned, seen, verified: await verify(enqueuing, seen, requestFor) };
}

function withDeadline(signal: AbortSignal, deadlineMs: number | undefined): AbortSignal {
  return deadlineMs === undefined ? signal : AbortSignal.any([signal, timeoutSignal(deadlineMs)]);
}

interface DraftWriter {
  readonly write: (draft: AppFileDraft) => void;
  /** The search for more operations starts the program many times, so the user need not wait for it. */
  readonly writeEarly: (early: LearnedSession) => void;
  readonly remedy: () => string;
}

function draftWriter(options: InitOptions, progress: ProgressLine, io: Io): DraftWriter {
  let isWritten = false;
  const write = (draft: AppFileDraft): void => {
    writeAppFile(draftText(draft), isWritten ? { ...options, force: true } : options);
    isWritten = true;
  };
  return {
    write,
    writeEarly(early) {
      // The user's own file is replaced only by a complete one.
      if (!isWritten && existsSync(options.file)) return;
      write(early.draft);
      progress.clear();
      const lines = [
        ...nextSteps({ draft: early.draft, problems: [] }, early, options),
        'Detection now looks for a lock and more operations, and will rewrite it. Ctrl-C keeps it as it is.',
      ];
      io.err(printable(`fencepost: ${lines.join('\n')}\n`));
    },
    remedy: () =>
      isWritten
        ? `${options.file} has the first operation, and can be tested.`
        : 'No file was written. Allow more time.',
  };
}

function reportProblems(problems: readonly AppProblem[], folder: string, io: Io): ExitCode {
  for (const { message, hint } of problems) io.err(printable(`fencepost: ${message}\n  ${hint}\n`));
  if (problems.length === 0) return exitCodes.ok;
  io.err(printable(`The output of the program is in ${folder}\n`));
  return exitCodes.inconclusive;
}

function nextSteps(
  { draft, problems }: Verified,
  learned: LearnedSession | undefined,
  options: InitOptions,
): readonly string[] {
  const next = problems.length === 0 ? 'Run' : 'Correct the problem below, and then run';
  const core = `  fencepost run core ${shellQuote(options.file)} ${[...temporaryFlags(options), ...isolationFlags(options)].join(' ')}`;
  return [
    `Wrote ${options.file}. ${next}:`,
    ...[...(learned?.exports ?? [])].map(
      ([name, meaning]) => `  export ${name}=${shellQuote(`<${meaning}>`)}`,
    ),
    ...(draft.final && draft.lockSystem !== undefined ? [core] : []),
    `  ${nextTestCommand(options)}`,
  ];
}

/** Every draft passes the checks of a file that the user wrote. */
async function requester(
  path: string,
  folder: string,
  io: Io,
  {
    copy,
    ...shared
  }: Pick<TestbedRequest, 'onProgress' | 'onNote' | 'savedData' | 'signal' | 'isIsolated'> &
    Pick<Detection, 'copy'>,
): Promise<RequestFor> {
  const [systems, chaos] = [await appSystems(), await chaosSystems()];
  return (draft) => {
    const env = { ...io.env, ...draft.secretEnv };
    const file = parseAppFile(draftText(draft), path, { env, systems });
    const { lockSystem } = draft;
    const checked = { file, systems, lockSystem, env, isDetection: true };
    requireNoAllowedDatabase(checked);
    if (!shared.isIsolated) requireDeclaredAddresses(checked, []);
    const copied = [...temporaryServersFor({ file, lockSystem, target: undefined })].flatMap(
      ([channel, system]) => {
        const deployment = copy?.deployments.get(system);
        return deployment === undefined ? [] : [[channel, deployment] as const];
      },
    );
    return {
      isDetection: true,
      sniffing: { addresses: draft.watched, stepsFor: (protocol) => serverTraits(protocol).sniff },
      copied: copy && new Map(copied),
      file,
      lockSystem,
      systems,
      chaos,
      parseTarget,
      labRecipe,
      env,
      folder,
      ...shared,
      target: undefined,
      permissions: undefined,
      runId: newRunId(new Date()),
    };
  };
}

/** What the program could not reach, as a possible cause of its failure. */
function addressProblems({ addresses, at, refused }: AppFileDraft): readonly AppProblem[] {
  const problem = (message: string, hint: string): AppProblem => ({
    code: 'proxy-bypassed',
    message,
    hint,
  });
  const portless = addresses.filter(
    ({ lacksPort, source }) => lacksPort === true && source !== 'the environment',
  );
  const stubbed = [...at].flatMap(([server, own]) => (server.startsWith('http:') ? own : []));
  const unanswered = [...stubbed.map((one) => fixedAddressOf(one).address), ...refused];
  return [
    ...portless.map(({ variable }) =>
      problem(
        `${variable} has no variable for its port, so it was set to unused.invalid`,
        `On the default port, the program would reach your own server. Make it read ${variable.replace(/[A-Z]*$/, 'PORT')}.`,
      ),
    ),
    ...unanswered.map((address) =>
      problem(
        `the program or a step tried ${address}, and got ${refused.includes(address) ? 'a refusal' : 'the answer of a stub'}`,
        `If it needs that server, and that is no database, add --allow-address ${shellQuote(address)}.`,
      ),
    ),
  ];
}

function unusedSuggestions(
  { steps }: DetectInput,
  suggestions: readonly string[],
): readonly AppProblem[] {
  if (steps.length > 0 || suggestions.length === 0) return [];
  const hint = `To run the scripts that were found, add: ${suggestions.map((step) => `--setup ${shellQuote(step)}`).join(' ')}`;
  return [{ code: 'no-work', message: 'the temporary servers were empty', hint }];
}
