/** `fencepost test init --detect`: runs a program on temporary servers, and writes its application file. */
import { mkdtempSync, rmSync, readFileSync, existsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative, resolve } from 'node:path';
import { findAddresses } from '../../detect/addresses.ts';
import { databases } from '../../detect/server-traits.ts';
import { suggestedSteps, withOwnPort } from '../../detect/commands.ts';
import {
  firstServers,
  observeProgram,
  verify,
  withFoundEnqueue,
  type RequestFor,
  type Verified,
  observeRecorded,
} from '../../detect/detect.ts';
import { draftText, namedOperations, type AppFileDraft } from '../../detect/draft.ts';
import { envFileEntry } from '../../detect/env-file.ts';
import { learnSession, type LearnedSession } from '../../detect/har/learn.ts';
import { likelyInputs } from '../../detect/inputs.ts';
import { readProject, type Project } from '../../detect/project.ts';
import { usesScheduler } from '../../detect/timer.ts';
import { parseAppFile } from '../../file/read.ts';
import { isSqlFile } from '../../file/spellings.ts';
import { isSecretName } from '../../../base/domain/secret-values.ts';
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
import { askForInput, type DetectInput } from './detect-input.ts';
import { summaryLines } from './detect-summary.ts';
import { commandLineOf, nameOf, nextTestCommand, requireWritable, writeAppFile } from './init.ts';
import type { InitOptions } from './options.ts';
import { temporaryFlags } from '../../../cli/shared-options.ts';
import { notePrinter, timedProgress } from '../../../cli/runs/progress.ts';
import { requireNetworkSupport } from '../../../chaos/network/tools.ts';
import { requireNoAllowedDatabase } from './isolation.ts';
import { requireDeclaredAddresses } from './stray-addresses.ts';
import type { ComposeCopy } from '../../../chaos/lab/compose/start-copy.ts';
import { temporaryServersFor } from '../../testbed/temporary-servers.ts';
import { timeoutSignal } from '../../../base/domain/waiting.ts';
import type { ProgressLine } from '../../../cli/output.ts';

const sampledScriptBytes = 64 * 1024;
/** A longer `--deadline` replaces it. */
const minStartWaitMs = 3 * 60_000;

export async function detectAppFile(
  words: readonly string[],
  options: InitOptions,
  io: Io,
): Promise<ExitCode> {
  requireWritable(options);
  if (options.isolation) await requireNetworkSupport(io.env);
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
  const requestFor = await requester(options.file, folder, io, {
    savedData,
    onProgress: progress.show,
    onNote: notePrinter(progress, io),
    copy,
    signal,
    isIsolated: options.isolation,
  });
  const letExit = io.holdExit();
  let problems: readonly AppProblem[] = [];
  try {
    const learned =
      input.recorded && (await learnSession(first, input.recorded, requestFor, file.writeEarly));
    const { draft, seen } = await (learned
      ? observeRecorded(learned.draft, requestFor)
      : observeProgram(first, requestFor));
    const enqueuing = await withFoundEnqueue(draft, seen, requestFor);
    const verified = await verify(enqueuing, seen, requestFor);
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
      problems = [error.problem, ...portlessHosts(first), ...unusedSuggestions(input, suggestions)];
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
  const core = `  fencepost run core ${shellQuote(options.file)} ${temporaryFlags(options).join(' ')}`;
  return [
    `Wrote ${options.file}. ${next}:`,
    ...[...(learned?.exports ?? [])].map(
      ([name, meaning]) => `  export ${name}=${shellQuote(`<${meaning}>`)}`,
    ),
    ...(draft.final && draft.lockSystem !== undefined ? [core] : []),
    `  ${nextTestCommand(options)}`,
  ];
}

function firstDraft(
  words: readonly string[],
  input: DetectInput,
  project: Project,
  { file, deadline = 0, allowAddress }: InitOptions,
  io: Io,
): AppFileDraft {
  const commands = [words.join(' '), ...input.steps.filter((step) => !isSqlFile(step))];
  const scripts = input.steps
    .filter(isSqlFile)
    .map((path) => readFileSync(path).toString('latin1', 0, sampledScriptBytes));
  const { candidates, ...addresses } = findAddresses(
    project,
    io.env,
    commands.join('\n'),
    scripts.join('\n'),
  );
  const fromFile = (path: string): string => relative(dirname(resolve(file)), resolve(path));
  const { steps, enqueue } = splitEnqueue(input.steps);
  const needsDatabase =
    input.steps.some(isSqlFile) && !candidates.some((one) => databases.includes(one));
  const sql = addresses.addresses.find(({ server }) => databases.includes(server))?.server ?? [];
  return {
    ...addresses,
    ...firstServers(needsDatabase ? candidates.concat(sql) : candidates),
    name: nameOf(process.cwd()),
    command: commandLineOf(withOwnPort(words)),
    cwd: fromFile('.'),
    envFile: envFileEntry(project, process.cwd(), fromFile),
    defaults: {
      ...defaultsOf(project, io),
      // Spring Boot would prefer the servers in the Compose file to all settings.
      ...([...project.texts.values()].some((text) =>
        text.includes('spring-boot-docker-compose'),
      ) && { SPRING_DOCKER_COMPOSE_ENABLED: 'false' }),
      // Flyway refuses a schema in which its migrations were run without it.
      ...(input.steps.some((step) => /\/migration\/V\d/.test(step)) && {
        SPRING_FLYWAY_ENABLED: 'false',
      }),
    },
    allowAddresses: allowAddress,
    steps: steps.map((step) => (isSqlFile(step) ? fromFile(step) : step)),
    enqueue,
    prepareInputs: likelyInputs(project, input.steps)?.map(fromFile),
    vars: {},
    before: [],
    operations: namedOperations(input.triggers.map((step) => [step])),
    mode:
      input.triggers.length === 0 && (input.recorded ?? enqueue) === undefined ? 'job' : 'service',
    usesScheduler: usesScheduler(project),
    timeout: `${Math.ceil(Math.max(deadline, minStartWaitMs) / 1000)}s`,
    atMostOnce: [],
    idle: [],
    final: false,
  };
}

/** A last step with `${task}` is the enqueue command. */
function splitEnqueue(steps: readonly string[]): { steps: readonly string[]; enqueue?: string } {
  const last = steps.at(-1) ?? '';
  return last.includes('${task}') ? { steps: steps.slice(0, -1), enqueue: last } : { steps };
}

/** The settings that the program reads and only the Compose file provides, and Django's host check. */
function defaultsOf({ settings, envFile }: Project, { env }: Io): AppFileDraft['defaults'] {
  const isOnlyInCompose = (name: string): boolean =>
    env[name] === undefined &&
    settings.some((one) => one.name === name && one.kind === 'code' && one.value === '') &&
    !settings.some((one) => one.name === name && one.source === envFile);
  return Object.fromEntries(
    settings.flatMap(({ name, value, kind }) => {
      if (name.endsWith('ALLOWED_HOSTS')) return [[name, '127.0.0.1']];
      const isPlain = /^[\w.-]+$/.test(value) && !isSecretName(name);
      return kind === 'compose' && isPlain && isOnlyInCompose(name) ? [[name, value]] : [];
    }),
  );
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

function portlessHosts({ addresses }: AppFileDraft): readonly AppProblem[] {
  return addresses
    .filter(({ lacksPort, source }) => lacksPort === true && source !== 'the environment')
    .map(({ variable }) => ({
      code: 'proxy-bypassed',
      message: `${variable} has no variable for its port, so it was set to unused.invalid`,
      hint: `On the default port, the program would reach your own server. Make it read ${variable.replace(/[A-Z]*$/, 'PORT')}.`,
    }));
}

function unusedSuggestions(
  { steps }: DetectInput,
  suggestions: readonly string[],
): readonly AppProblem[] {
  if (steps.length > 0 || suggestions.length === 0) return [];
  const hint = `To run the scripts that were found, add: ${suggestions.map((step) => `--setup ${shellQuote(step)}`).join(' ')}`;
  return [{ code: 'no-work', message: 'the temporary servers were empty', hint }];
}
