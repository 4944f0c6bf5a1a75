/** Manages one worker process: its messages, operations, signals and exit. */
import type { ChildProcessWithoutNullStreams } from 'node:child_process';
import { deferred, within, type Deferred } from '../../base/domain/deferred.ts';
import { FencepostError, TargetError, UsageError } from '../../base/domain/errors.ts';
import { LineSplitter } from '../../base/domain/line-splitter.ts';
import { stringToText } from '../../base/domain/text.ts';
import {
  openProcessReader,
  signalGroup,
  type ProcessIdentity,
} from '../../base/platform/processes/process-evidence.ts';
import { sendSignal } from '../../base/platform/processes/tagged-processes.ts';
import {
  encodeMessage,
  type ControllerMessage,
  type InitMessage,
  type OpMessage,
  type ParkedMessage,
  type ReadyMessage,
  type ResultMessage,
  type WorkerMessage,
} from './worker-protocol.ts';
import { readMessage } from './worker-lines.ts';
import type { Received, WorkerExit, WorkerHandle } from './worker.ts';
import { redactor } from '../../base/domain/redactor.ts';
import { quoteOutput } from '../../base/domain/quoted-output.ts';

interface PendingOperation {
  readonly op: OpMessage;
  readonly sentAtNs: bigint;
  invokedAtNs: string | undefined;
  readonly result: Deferred<ResultMessage>;
  readonly parked: Deferred<ParkedMessage | undefined>;
}

interface Pong {
  readonly workerNs: bigint;
  readonly receivedNs: bigint;
}

const stderrLinesKept = 40;
/** Pipes that a grandchild still holds open must not hide that the worker has ended. */
const drainMs = 500;

export class WorkerProcess implements WorkerHandle {
  readonly id: string;
  readonly exit: Promise<WorkerExit>;
  readonly #program: string;
  readonly #isCustom: boolean;
  readonly #child: ChildProcessWithoutNullStreams;
  readonly #spawned: Promise<void>;
  /** Matches no process until `identify` finds the worker running. */
  #group: ProcessIdentity = { pid: 0, startTime: 'unknown' };
  readonly #ready = deferred<ReadyMessage | undefined>();
  readonly #operations = new Map<string, PendingOperation>();
  readonly #pings = new Map<number, Deferred<Pong>>();
  readonly #listeners = new Set<(received: Received) => void>();
  readonly #problems: FencepostError[] = [];
  readonly #stderr: string[] = [];
  #backlog: Received[] | undefined = [];
  #lastHeartbeat: WorkerHandle['lastHeartbeat'];
  #readyMessage: ReadyMessage | undefined;
  #ended: WorkerExit | undefined;
  #nonce = 0;

  /** @param isCustom whether this is the user's program */
  constructor(
    id: string,
    program: string,
    child: ChildProcessWithoutNullStreams,
    isCustom: boolean,
  ) {
    this.id = id;
    this.#isCustom = isCustom;
    this.#program = program;
    this.#child = child;
    this.#spawned = new Promise((resolve, reject) => {
      child.once('spawn', resolve);
      child.once('error', reject);
    });
    this.#readLines(child.stdout, (line, whole) => {
      // A killed worker can leave a partial message.
      if (whole || this.#readyMessage === undefined) this.#receive(line);
    });
    this.#readLines(child.stderr, (line) => {
      this.#stderr.push(stringToText(redactor.text(line)));
      if (this.#stderr.length > stderrLinesKept) this.#stderr.shift();
    });
    // Writes fail after the worker exits. The exit handler reports that.
    child.stdin.on('error', () => undefined);
    this.exit = this.#watchExit();
  }

  get group(): ProcessIdentity {
    return this.#group;
  }

  /**
   * Waits for the process to start and records its identity.
   * @throws {UsageError} `worker-not-started`
   */
  async identify(): Promise<ProcessIdentity> {
    try {
      await this.#spawned;
    } catch (cause) {
      throw new UsageError(`worker ${this.id} did not start: ${this.#program}`, {
        code: 'worker-not-started',
        hint: 'check that the worker command can be run in the folder of the scenario file',
        cause,
      });
    }
    const pid = this.#child.pid ?? 0;
    const facts = await openProcessReader().read(pid);
    this.#group = { pid, startTime: facts?.startTime ?? 'gone' };
    return this.#group;
  }

  get ready(): ReadyMessage {
    if (this.#readyMessage !== undefined) return this.#readyMessage;
    throw new FencepostError(`worker ${this.id} is not ready`, { code: 'worker-not-ready' });
  }

  get lastHeartbeat(): WorkerHandle['lastHeartbeat'] {
    return this.#lastHeartbeat;
  }

  /**
   * Sends `init` and waits for `ready`.
   * @throws {UsageError} `worker-protocol` if the worker sends an invalid message
   * @throws {UsageError | TargetError} `worker-not-ready` for a custom or built-in worker,
   * respectively
   */
  async begin(init: InitMessage, timeoutMs: number): Promise<this> {
    this.#send(init);
    const ready = await within(this.#ready.promise, timeoutMs);
    if (ready !== undefined) return this;
    const [broken] = this.#problems;
    if (broken !== undefined) {
      const { code, message, hint = '' } = broken;
      const first = `the worker's first output line must be: {"type":"ready","version":${init.version},"workerId":"${init.workerId}","pid":…,"honours":[…]}`;
      throw new UsageError(message, { code, hint: `${first}\n${hint}` });
    }
    const stderr = this.#stderr.slice(-5).join('\n');
    const how =
      this.#ended === undefined ? `was not ready within ${timeoutMs} ms` : endText(this.#ended);
    // The built-in worker requires only a reachable server.
    throw new (this.#isCustom ? UsageError : TargetError)(`worker ${this.id} ${how}`, {
      code: 'worker-not-ready',
      hint:
        stderr === '' ? 'it wrote nothing on stderr' : `its last output:\n${quoteOutput(stderr)}`,
      definite: true,
    });
  }

  send(op: OpMessage): Promise<ResultMessage> {
    const pending: PendingOperation = {
      op,
      sentAtNs: process.hrtime.bigint(),
      invokedAtNs: undefined,
      result: deferred(),
      parked: deferred(),
    };
    this.#operations.set(op.id, pending);
    if (this.#ended === undefined) this.#send(op);
    else this.#abandon(pending, 'worker-exited');
    return pending.result.promise;
  }

  parked(id: string): Promise<ParkedMessage | undefined> {
    return this.#operations.get(id)?.parked.promise ?? Promise.resolve(undefined);
  }

  go(id: string): void {
    this.#send({ type: 'go', id });
  }

  starve(untilGone: string, atMostMs: number): void {
    this.#send({ type: 'starve', untilGone, atMostMs });
  }

  exhaustPool(exhausted: boolean): void {
    this.#send({ type: 'exhaust-pool', exhausted });
  }

  setClock(byMs: number): void {
    this.#send({ type: 'set-clock', byMs });
  }

  async checkClock(timeoutMs: number): Promise<boolean> {
    this.#nonce += 1;
    const nonce = this.#nonce;
    const pong = deferred<Pong>();
    this.#pings.set(nonce, pong);
    const sentNs = process.hrtime.bigint();
    this.#send({ type: 'ping', nonce });
    const check = await within(pong.promise, timeoutMs);
    this.#pings.delete(nonce);
    if (check === undefined) {
      throw new FencepostError(`worker ${this.id} did not answer a ping within ${timeoutMs} ms`, {
        code: 'worker-silent',
        hint: 'check that the worker answers ping messages, and that the machine is not overloaded',
      });
    }
    return sentNs <= check.workerNs && check.workerNs <= check.receivedNs;
  }

  onMessage(listener: (received: Received) => void): () => void {
    const backlog = this.#backlog ?? [];
    this.#backlog = undefined;
    this.#listeners.add(listener);
    for (const received of backlog) listener(received);
    return () => this.#listeners.delete(listener);
  }

  signal(name: 'SIGSTOP' | 'SIGCONT' | 'SIGKILL'): Promise<boolean> {
    return signalGroup(this.group, name);
  }

  problems(): readonly FencepostError[] {
    return [...this.#problems];
  }

  async close(graceMs: number): Promise<WorkerExit> {
    this.#child.stdin.end();
    const exit = await within(this.exit, graceMs);
    if (exit !== undefined) return exit;
    await this.signal('SIGKILL');
    return this.exit;
  }

  #send(message: ControllerMessage): void {
    if (this.#child.stdin.writable) this.#child.stdin.write(encodeMessage(message));
  }

  /** @param take also receives an unterminated last line */
  #readLines(stream: NodeJS.ReadableStream, take: (line: string, whole: boolean) => void): void {
    const lines = new LineSplitter();
    stream.setEncoding('utf8');
    stream.on('data', (chunk: string) => {
      try {
        for (const line of lines.push(chunk)) take(line, true);
      } catch (cause) {
        this.#problem('an output line is too long, or does not end with a newline', cause);
      }
    });
    stream.on('end', () => {
      for (const rest of lines.push('\n')) if (rest !== '') take(rest, false);
    });
  }

  #receive(line: string): void {
    const message = readMessage(line);
    if (typeof message === 'string') {
      this.#problem(message);
      return;
    }
    const received: Received = { message, receivedAtNs: process.hrtime.bigint() };
    this.#backlog?.push(received);
    for (const listener of this.#listeners) listener(received);
    this.#settle(received);
  }

  #settle({ message, receivedAtNs }: Received): void {
    switch (message.type) {
      case 'ready':
        this.#readyMessage = message;
        this.#ready.resolve(message);
        return;
      case 'heartbeat':
        this.#lastHeartbeat = { message, receivedAtNs };
        return;
      case 'pong':
        this.#pings.get(message.nonce)?.resolve({
          workerNs: BigInt(message.atNs),
          receivedNs: receivedAtNs,
        });
        return;
      case 'invoked':
      case 'parked':
      case 'result':
        this.#settleOperation(message);
        return;
      case 'lost':
      case 'bye':
        return;
    }
  }

  #settleOperation(message: WorkerMessage & { type: 'invoked' | 'parked' | 'result' }): void {
    const pending = this.#operations.get(message.id);
    if (pending === undefined) {
      const own = message.type !== 'parked' && message.automatic;
      if (!own) this.#problem(`"${message.type}" for an operation that is not running`);
      return;
    }
    if (message.type === 'invoked') pending.invokedAtNs = message.atNs;
    if (message.type === 'parked') pending.parked.resolve(message);
    if (message.type !== 'result') return;
    this.#operations.delete(message.id);
    pending.parked.resolve(undefined);
    pending.result.resolve(message);
  }

  #problem(what: string, cause?: unknown): void {
    const message = `worker ${this.id} violated the worker protocol: ${what}`;
    // Report a repeated error, such as an invalid heartbeat, only once.
    if (!this.#problems.some((known) => known.message === message)) {
      const hint =
        'write only protocol messages to stdout, and logs to stderr; ' +
        'fencepost run --worker-schema prints the messages';
      this.#problems.push(new FencepostError(message, { code: 'worker-protocol', hint, cause }));
    }
    this.#ready.resolve(undefined);
    for (const pending of this.#operations.values()) this.#abandon(pending, 'worker-protocol');
  }

  /** Completes an operation as unknown: it may take effect at any time after it was sent. */
  #abandon(pending: PendingOperation, code: 'worker-exited' | 'worker-protocol'): void {
    const { id, action } = pending.op;
    this.#operations.delete(id);
    pending.parked.resolve(undefined);
    pending.result.resolve({
      type: 'result',
      id,
      action,
      automatic: false,
      outcome: 'unknown',
      code,
      invokedAtNs: pending.invokedAtNs ?? String(pending.sentAtNs),
      completedAtNs: String(process.hrtime.bigint()),
    });
  }

  async #watchExit(): Promise<WorkerExit> {
    const closed = new Promise((resolve) => this.#child.once('close', resolve));
    const exit = await new Promise<WorkerExit>((resolve) => {
      this.#child.once('exit', (code, signal) => {
        resolve({ code, signal });
      });
    });
    await within(closed, drainMs);
    this.#ended = exit;
    this.#ready.resolve(undefined);
    await killRest(this.#child.pid);
    for (const pending of this.#operations.values()) this.#abandon(pending, 'worker-exited');
    return exit;
  }
}

/** Names the signal, because a killed process (such as by the OOM killer) prints no error. */
function endText({ code, signal }: WorkerExit): string {
  return signal === null ? `exited immediately with code ${code}` : `was terminated by ${signal}`;
}

/** Kills remaining children. The group ID cannot be reused while they exist. */
async function killRest(pgid: number | undefined): Promise<void> {
  if (pgid === undefined) return;
  const rest = await openProcessReader().readGroup(pgid);
  if (rest.length > 0) sendSignal(-pgid, 'SIGKILL');
}
