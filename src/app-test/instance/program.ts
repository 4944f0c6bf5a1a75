/** One of the user's commands and all its descendants: output, pause and cleanup. */
import { isRunnable } from '../../platform/processes/connections.ts';
import { silencePollMs } from '../environment/timing.ts';
import { spawn, type ChildProcess } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { stripVTControlCharacters } from 'node:util';
import { systemReason } from '../../domain/errors.ts';
import type { Evidence } from '../../domain/lock/evidence.ts';
import { stringToText } from '../../domain/text.ts';
import { identify } from '../../lab/kill.ts';
import {
  idleEvidence,
  readProcesses,
  stoppedEvidence,
  waitUntilStopped,
} from '../../platform/processes/pause-evidence.ts';
import { openProcessReader } from '../../platform/processes/process-evidence.ts';
import {
  sendSignal,
  signalTagged,
  taggedProcesses,
  tagVariable,
} from '../../platform/processes/tagged-processes.ts';
import type { TestContext } from '../environment/context.ts';
import { inheritedEnv } from '../file/read.ts';
import type { CommandLine } from '../file/schema.ts';
import { expandCommand, expandValues, type Variables } from '../file/templates.ts';
import type { Container } from './container.ts';

const maxOutputChars = 1024 ** 2;
/** As dash and bash report a syntax error or a missing command. */
const shellError =
  /^\S+: (?:-c: )?(?:line )?\d+: (?:syntax error|unexpected EOF|.+: not found$)|^\S+: .+: command not found$/i;

export class Program {
  /** How the first process ended, such as `exit code 1`. Undefined while it runs. */
  ended: string | undefined;
  exitCode: number | undefined;
  /** From `performance.now()`. */
  endedMs: number | undefined;
  /** No descendant has its output open any more. */
  closed = false;
  /** Called when `ended` or `closed` has changed. */
  onChange: (() => void) | undefined;
  /** Set if the command only launches the program. */
  readonly container: Container | undefined;
  readonly #context: TestContext;
  readonly #tag: string;
  readonly #child: ChildProcess;
  readonly #journalEntry: Promise<number | undefined>;
  #killed: Promise<void> | undefined;
  #output = '';
  #stdout = '';
  #truncated = false;
  #asleepMs: number | undefined;

  /** Starts the command, with `app.env` added to its environment. */

  constructor(
    context: TestContext,
    command: CommandLine,
    variables: Variables,
    container?: Container,
  ) {
    const { file, env, runId } = context;
    this.#context = context;
    this.container = container;
    this.#tag = `${runId}/${randomUUID()}`;
    const [executable, ...args] = expandCommand(command, variables);
    // A setup step has no port, and an empty one would fail where a program parses its settings.
    const settings = Object.entries(file.app.env).filter(
      ([, value]) => value !== '${port}' || variables['port'] !== undefined,
    );
    this.#child = spawn(executable, args, {
      cwd: file.folder,
      // Python would lose buffered output when a service is killed.
      env: {
        PYTHONUNBUFFERED: '1',
        ...inheritedEnv(file, env),
        ...expandValues(Object.fromEntries(settings), variables),
        [tagVariable]: this.#tag,
      },
      detached: true,
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    for (const stream of [this.#child.stdout, this.#child.stderr]) {
      stream?.setEncoding('utf8').on('data', (text: string) => {
        this.#append(text);
      });
    }
    this.#child.stdout?.on('data', (text: string) => {
      if (this.#stdout.length < maxOutputChars) this.#stdout += text;
    });
    this.#child
      .on('error', (error) => (this.ended = `cannot start "${executable}": ${systemReason(error)}`))
      .on('exit', (code, signal) => {
        this.exitCode = code ?? undefined;
        this.endedMs = performance.now();
        this.ended ??= code === null ? `signal ${signal ?? ''}` : `exit code ${code}`;
      })
      .on('close', () => (this.closed = true));
    for (const event of ['error', 'exit', 'close']) this.#child.on(event, () => this.onChange?.());
    this.#journalEntry = this.#journal();
  }

  /** The end of its standard output and error, without credentials. */
  get output(): string {
    return `${this.#truncated ? '[earlier output omitted]\n' : ''}${this.#context.redact(this.#output)}`;
  }

  /** The beginning of its standard output. It may contain credentials. */
  get stdout(): string {
    return this.#stdout;
  }

  /** It did not start, or it ended after an error of its shell. A script may exit 0 even then. */
  get couldNotRun(): boolean {
    if (this.ended === undefined) return false;
    return this.pid === undefined || this.#lastLines().some((line) => shellError.test(line));
  }

  /** How it ended, with the line of output that most likely gives the cause. */
  get summary(): string {
    const lines = this.#lastLines();
    const line =
      lines.findLast((one) => /^\S*(?:error|exception|fatal|panic)\b/i.test(one)) ??
      lines.find((one) => shellError.test(one)) ??
      lines.at(-1) ??
      '';
    const state = this.ended ?? 'still running';
    return line === '' ? state : `${state}, output: ${stringToText(line.trim().slice(0, 300))}`;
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
   */
  isAsleep(): boolean {
    const { pid } = this.#child;
    const nowMs = performance.now();
    if (this.closed || pid === undefined) return true;
    if (isRunnable(pid)) this.#asleepMs = undefined;
    else this.#asleepMs ??= nowMs;
    const isProven = nowMs - (this.#asleepMs ?? nowMs) >= silencePollMs;
    if (isProven) this.#asleepMs = undefined;
    return isProven;
  }

  pids(): readonly number[] {
    return taggedProcesses(this.#tag);
  }

  /** Pauses it at once. @returns a function that reads the evidence at the end of the pause */
  async pause(): Promise<() => Promise<readonly Evidence[]>> {
    if (this.container !== undefined) return this.container.pause();
    const tagged = this.#signal('SIGSTOP');
    const group = await openProcessReader().readGroup(this.#child.pid ?? -1);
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

  /** Sends SIGTERM once, to the process group. @returns whether the program was running */
  terminate(): boolean {
    const { pid } = this.#child;
    if (pid === undefined || this.closed) return false;
    sendSignal(-pid, 'SIGTERM');
    return true;
  }

  /** Idempotent. @throws {UndoFailed} the container is still running */
  kill(): Promise<void> {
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
    this.#signal('SIGKILL');
    this.#child.stdout?.destroy();
    this.#child.stderr?.destroy();
    const entry = await this.#journalEntry;
    if (entry !== undefined) this.#context.journal.done(entry);
  }

  #signal(signal: NodeJS.Signals): readonly number[] {
    const { pid } = this.#child;
    // The ID of a finished group may be reused.
    if (pid !== undefined && !this.closed) sendSignal(-pid, signal);
    return signalTagged(this.#tag, signal);
  }

  /** The run's `kill-tagged` entry covers Linux. This entry covers systems without /proc. */
  async #journal(): Promise<number | undefined> {
    const { pid } = this.#child;
    const group = pid === undefined ? undefined : await identify(pid);
    if (group === undefined) return undefined;
    return this.#context.journal.will(`process group ${group.pid}`, { type: 'kill-group', group });
  }

  #lastLines(): readonly string[] {
    return stripVTControlCharacters(this.output).trim().split('\n').slice(-60);
  }

  #append(text: string): void {
    this.#output += text;
    if (this.#output.length < 2 * maxOutputChars) return;
    // Starting at a word boundary keeps half of a secret from escaping redaction.
    this.#output = this.#output.slice(-maxOutputChars).replace(/^\S*/, '');
    this.#truncated = true;
  }
}
