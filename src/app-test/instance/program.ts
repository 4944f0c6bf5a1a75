/** One of the user's commands and all its descendants: output, pause and cleanup. */
import { causeLine, hasShellError } from './failure-output.ts';
import { processTable } from '../../base/platform/processes/system-table.ts';
import { pollStepMs } from '../testbed/timing.ts';
import { spawn, type ChildProcess } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { InternalError, systemReason } from '../../base/domain/errors.ts';
import type { Evidence } from '../../base/domain/evidence.ts';
import { stringToText } from '../../base/domain/text.ts';
import { identify } from '../../chaos/lab/kill.ts';
import {
  idleEvidence,
  readProcesses,
  stoppedEvidence,
  waitUntilStopped,
} from '../../base/platform/processes/pause-evidence.ts';
import { openProcessReader } from '../../base/platform/processes/process-evidence.ts';
import {
  sendSignal,
  signalFound,
  taggedProcesses,
  tagVariable,
} from '../../base/platform/processes/tagged-processes.ts';
import type { Testbed } from '../testbed/testbed.ts';
import { inheritedEnv } from '../file/read.ts';
import type { CommandLine } from '../file/shapes.ts';
import { expandCommand, expandValues, type Variables } from '../file/templates.ts';
import type { Container } from './container.ts';
import { redactor } from '../../base/domain/redactor.ts';
import { quoteOutput } from '../../base/domain/quoted-output.ts';

const maxOutputChars = 1024 ** 2;
export const stoppedByUs = 'stopped by fencepost';

export class Program {
  /** How the first process ended, such as `exit code 1`. Undefined while it runs. */
  ended: string | undefined;
  exitCode: number | undefined;
  /** From `performance.now()`. */
  endedMs: number | undefined;
  /** Called when `ended` or `closed` has changed. */
  onChange: (() => void) | undefined;
  /** Set if the command only launches the program. */
  readonly container: Container | undefined;
  readonly #testbed: Testbed;
  readonly #tag: string;
  readonly #child: ChildProcess;
  readonly #variables: Variables;
  readonly #launcher: readonly string[];
  /** The first process and its companions, until their output is closed. Each leads a process group. */
  readonly #open = new Set<ChildProcess>();
  readonly #journalEntries: Promise<number | undefined>[] = [];
  /** The processes that are older than it, and still running. */
  #older = new Set(processTable().all());
  readonly #endWatch: (() => void) | undefined;
  #isTerminated = false;
  #killed: Promise<void> | undefined;
  #output = '';
  #stdout = '';
  #truncated = false;
  #asleepMs: number | undefined;

  /** Starts the command, with `app.env` added to its environment. @param launcher precedes each command */
  constructor(
    testbed: Testbed,
    command: CommandLine,
    variables: Variables,
    container?: Container,
    launcher: readonly string[] = [],
  ) {
    const { network, isIsolated, file } = testbed;
    if (isIsolated && network === undefined)
      throw new InternalError('a command has no private network', { code: 'bug' });
    this.#launcher = [...(network?.launcher(file.folder) ?? []), ...launcher];
    this.#testbed = testbed;
    this.container = container;
    this.#tag = `${testbed.runId}/${randomUUID()}`;
    this.#variables = variables;
    this.#child = this.#spawn(command, (ended, exitCode) => {
      this.exitCode ??= exitCode;
      this.endedMs = performance.now();
      this.ended ??= ended;
    });
    this.#child.stdout?.on('data', (text: string) => {
      if (this.#stdout.length < maxOutputChars) this.#stdout += text;
    });
    this.#endWatch = testbed.addresses.watch?.add(() => this.#roots(), testbed, variables);
  }

  /** The processes whose connections, and whose descendants' connections, are the program's. */
  #roots(): readonly number[] {
    // The connections of a launcher are not those of its container.
    if (this.container !== undefined) return [];
    // Without /proc, a search for the tag would start a process at every poll.
    return processTable().blindSpots().length > 0
      ? this.#groups()
      : [...this.#groups(), ...this.pids()];
  }

  /** Starts a further process with the same environment. If it ends on its own, so does the program. */
  addCompanion(name: string, command: CommandLine): void {
    if (this.ended !== undefined) return;
    this.#spawn(command, (ended, exitCode) => {
      if (this.ended !== undefined || this.#isTerminated) return;
      [this.ended, this.exitCode] = [`companion ${name}: ${ended}`, exitCode === 0 ? 1 : exitCode];
      this.#signal('SIGKILL');
    });
  }

  #spawn(command: CommandLine, onEnd: (ended: string, exitCode?: number) => void): ChildProcess {
    const [{ file, env, addresses }, variables] = [this.#testbed, this.#variables];
    const [executable = '', ...args] = [...this.#launcher, ...expandCommand(command, variables)];
    redactor.addCommand(args.join(' '));
    const child: ChildProcess = spawn(executable, args, {
      cwd: file.folder,
      // Python would lose buffered output when a service is killed.
      env: {
        PYTHONUNBUFFERED: '1',
        // Once a week, `npm start` would try to reach its registry.
        npm_config_update_notifier: 'false',
        ...inheritedEnv(file, env),
        ...addresses.env,
        ...expandValues(file.app.env, variables),
        [tagVariable]: this.#tag,
      },
      detached: true,
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    for (const stream of [child.stdout, child.stderr]) {
      stream?.setEncoding('utf8').on('data', (text: string) => {
        this.#append(text);
      });
    }
    this.#open.add(child);
    child
      .on('error', (error) => {
        onEnd(`cannot start "${executable}": ${systemReason(error)}`);
      })
      .on('exit', (code, signal) => {
        onEnd(code === null ? `signal ${signal ?? ''}` : `exit code ${code}`, code ?? undefined);
      })
      .on('close', () => this.#open.delete(child));
    for (const event of ['error', 'exit', 'close']) child.on(event, () => this.onChange?.());
    this.#journalEntries.push(this.#journal(child));
    return child;
  }

  /** No descendant has its output open any more. */
  get closed(): boolean {
    return this.#open.size === 0;
  }

  /** The end of its standard output and error, without credentials. */
  get output(): string {
    return `${this.#truncated ? '[earlier output omitted]\n' : ''}${this.#testbed.redact(this.#output)}`;
  }

  /** The beginning of its standard output. It may contain credentials. */
  get stdout(): string {
    return this.#stdout;
  }

  get hasCrashed(): boolean {
    return this.ended !== undefined && this.exitCode !== 0;
  }

  get hasCrashedByItself(): boolean {
    return this.hasCrashed && this.ended !== stoppedByUs;
  }

  /** It did not start, or it ended after an error of its shell. A script may exit 0 even then. */
  get couldNotRun(): boolean {
    return this.ended !== undefined && (this.pid === undefined || hasShellError(this.output));
  }

  /** How it ended, with the line of output that most likely gives the cause. */
  get summary(): string {
    const line = causeLine(this.output);
    const state = this.ended ?? 'still running';
    return line === ''
      ? state
      : `${state}, output: ${quoteOutput(stringToText(line.trim().slice(0, 300)))}`;
  }

  get pid(): number | undefined {
    return this.#child.pid;
  }

  clearOutput(): void {
    this.#output = '';
    this.#truncated = false;
  }

  /**
   * Whether it waits for input or a timer. On a busy machine, silence alone does not show that. It must
   * be so at two polls in a row, between which the proxies read what it had sent.
   * @param sinceMs an earlier poll does not count
   */
  isAsleep(sinceMs = 0): boolean {
    if ((this.#asleepMs ?? 0) < sinceMs) this.#asleepMs = undefined;
    const groups = this.#groups();
    const nowMs = performance.now();
    if (groups.length === 0) return true;
    if (processTable().isRunnable([...groups, ...(this.container?.pids ?? [])]) !== false)
      this.#asleepMs = undefined;
    else this.#asleepMs ??= nowMs;
    const isProven = nowMs - (this.#asleepMs ?? nowMs) >= pollStepMs;
    if (isProven) this.#asleepMs = undefined;
    return isProven;
  }

  /** If processes cannot be listed, only those that fencepost has started itself. */
  pids(): readonly number[] {
    return this.#tagged() ?? this.#groups();
  }

  #tagged(): readonly number[] | undefined {
    const all = processTable().all();
    if (all === undefined) return undefined;
    this.#older = new Set(all.filter((pid) => this.#older.has(pid)));
    const newer = all.filter((pid) => !this.#older.has(pid));
    return taggedProcesses(this.#tag, newer);
  }

  /** Unlike `pids`, it includes the processes that overwrite their environment to set their title. */
  family(): readonly number[] {
    const known = [...this.#groups(), ...this.pids()];
    return processTable().withDescendants(known) ?? known;
  }

  /** Pauses it at once. @returns a function that reads the evidence at the end of the pause */
  async pause(): Promise<() => Promise<readonly Evidence[]>> {
    if (this.container !== undefined) return this.container.pause();
    const tagged = this.#signal('SIGSTOP');
    const reader = openProcessReader();
    const group = (await Promise.all(this.#groups().map((pid) => reader.readGroup(pid)))).flat();
    const pids = new Set([...tagged, ...group.map(({ pid }) => pid)]);
    const before = await waitUntilStopped([...pids].map((pid) => ({ pid })));
    return async () => {
      // A program may exit without waiting for the reply to its last request.
      if (before.length === 0 && this.ended !== undefined) {
        const fact = `the program had ended (${this.ended})`;
        return [{ source: 'process', fact, proves: 'it could not act', holds: true }];
      }
      const after = await readProcesses(before);
      return [stoppedEvidence('the program', after), idleEvidence('the program', before, after)];
    };
  }

  /** @throws {Inconclusive} the container's command failed */
  async resume(): Promise<void> {
    if (this.container === undefined) this.#signal('SIGCONT');
    else await this.container.resume();
  }

  /** Sends SIGTERM once, to each process group. @returns whether the program was running */
  terminate(): boolean {
    const groups = this.#groups();
    this.#isTerminated = true;
    for (const pid of groups) sendSignal(-pid, 'SIGTERM');
    return groups.length > 0;
  }

  /** Idempotent. @throws {UndoFailed} the container is still running */
  kill(): Promise<void> {
    this.#endWatch?.();
    this.#killed ??=
      this.container === undefined ? this.#killProcesses() : this.#killContainer(this.container);
    return this.#killed;
  }

  async #killContainer(container: Container): Promise<void> {
    try {
      await container.stop({
        hasExited: () => this.#child.exitCode !== null || this.#child.signalCode !== null,
        kill: () => this.#signal('SIGKILL'),
      });
    } finally {
      await this.#killProcesses();
    }
  }

  async #killProcesses(): Promise<void> {
    this.#isTerminated = true;
    this.#signal('SIGKILL');
    for (const stream of [...this.#open].flatMap(({ stdout, stderr }) => [stdout, stderr]))
      stream?.destroy();
    for (const entry of await Promise.all(this.#journalEntries))
      if (entry !== undefined) this.#testbed.journal.done(entry);
  }

  /** The ID of a finished group may be reused. */
  #groups(): readonly number[] {
    return [...this.#open].flatMap(({ pid }) => pid ?? []);
  }

  #signal(signal: NodeJS.Signals): readonly number[] {
    for (const pid of this.#groups()) sendSignal(-pid, signal);
    return signalFound(() => this.#tagged(), signal) ?? this.#groups();
  }

  /** The run's `kill-tagged` entry misses a process whose environment cannot be read. */
  async #journal({ pid }: ChildProcess): Promise<number | undefined> {
    const group = pid === undefined ? undefined : await identify(pid);
    if (group === undefined) return undefined;
    return this.#testbed.journal.will(`process group ${group.pid}`, { type: 'kill-group', group });
  }

  #append(text: string): void {
    this.#output += text;
    if (this.#output.length < 2 * maxOutputChars) return;
    // Starting at a word boundary keeps half of a secret from escaping redaction.
    this.#output = this.#output.slice(-maxOutputChars).replace(/^\S*/, '');
    this.#truncated = true;
  }
}
