/** Starts, kills, restarts and removes temporary servers. */
import type { ChildProcess } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { TargetError, UsageError } from '../../base/domain/errors.ts';
import {
  type ProcessIdentity,
  signalGroup,
  openProcessReader,
} from '../../base/platform/processes/process-evidence.ts';
import { makeFolder } from '../../base/platform/files/make-folder.ts';
import type { LabCertificates } from './certificates.ts';
import type { Environment } from '../../base/domain/env.ts';
import { keepEmptyData, unpackEmptyData } from './empty-data.ts';
import { openEntrance } from './entrance.ts';
import { identify, killGroup, killLabProcesses } from './kill.ts';
import type { Lab, LabServer, LabSpec, UncopiedState } from './lab.ts';
import type { LabPlan, ServerPlan } from './plan.ts';
import { adoptProcess, describeRecord, removeLab, writeRecord, type LabRecord } from './records.ts';
import {
  EarlyFailover,
  handOverData,
  hasEnded,
  PortTaken,
  spawnServer,
  stopCleanly,
  waitForEnd,
  waitUntilInitialized,
  waitUntilReady,
  waitUntilTogether,
} from './server-process.ts';
import { findUsable } from './install/install.ts';
import { ServerTooOld } from './install/min-version.ts';
import type { LabRecipe } from './recipe.ts';
import { topologyOf } from './lab-spec.ts';
import { reapAfterExit } from './reaper.ts';
import { registerLab, type LabOptions } from './register-lab.ts';

const startAttempts = 5;

/**
 * Starts the servers of `spec` in a new folder on free ports of 127.0.0.1, and waits until they are
 * ready. Starts again if a port is taken meanwhile, or the servers fail over. Cleans up on failure.
 * @throws {TargetError} `lab-server-missing` if a server is not installed, or `lab-not-ready` (with
 * the end of the log) if it fails to start
 */
export async function startLab(
  recipe: LabRecipe,
  spec: LabSpec,
  options: LabOptions = {},
): Promise<Lab> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await startOnce(recipe, spec, options);
    } catch (error) {
      const isChance = error instanceof PortTaken || error instanceof EarlyFailover;
      if (isChance && attempt < startAttempts) continue;
      // An old version explains the failure better than the server's log.
      if (error instanceof TargetError && error.code === 'lab-not-ready') {
        await findUsable(recipe.programs, options.env ?? process.env).catch((cause: unknown) => {
          if (cause instanceof ServerTooOld) throw cause;
        });
      }
      throw error;
    }
  }
}

async function startOnce(recipe: LabRecipe, spec: LabSpec, options: LabOptions): Promise<Lab> {
  const env = options.env ?? process.env;
  const { file, record, port } = await registerLab(
    spec,
    options,
    recipe.copiesPrograms?.(env) ?? false,
  );
  const { id, folder } = record;
  let lab: RunningLab | undefined;
  try {
    const tls = spec.tls ? await certificates(join(folder, 'tls')) : undefined;
    const password = options.owner === 'nobody' ? randomBytes(16).toString('hex') : undefined;
    const deployment = { id, folder, spec, env, port, tls, password };
    const plan = await topologyOf(recipe, spec.system).plan(deployment);
    lab = new RunningLab(plan, { ...record, target: plan.target }, file, env);
    await lab.startAll(options.signal);
    return lab;
  } catch (error) {
    await removeLab(file, record);
    lab?.cancelReaping();
    throw error;
  }
}

/** Imported lazily because few labs use TLS. */
async function certificates(folder: string): Promise<LabCertificates> {
  const { makeCertificates } = await import('./certificates.ts');
  return makeCertificates(folder);
}

interface Running {
  readonly child: ChildProcess;
  /** Undefined if the process exited immediately. waitUntilReady reports the cause. */
  readonly identity: ProcessIdentity | undefined;
}

class RunningLab implements Lab {
  readonly #plan: LabPlan;
  readonly #file: string;
  readonly #env: Environment;
  readonly #running = new Map<string, Running>();
  #record: LabRecord;
  #cancelReaping: (() => void) | undefined;
  #restart: Promise<unknown> | undefined;

  constructor(plan: LabPlan, record: LabRecord, file: string, env: Environment) {
    this.#plan = plan;
    this.#record = record;
    this.#file = file;
    this.#env = env;
  }

  get id(): string {
    return this.#record.id;
  }
  get spec(): LabSpec {
    return this.#record.spec;
  }
  get target(): string {
    return this.#record.target;
  }
  get folder(): string {
    return this.#record.folder;
  }
  get startedAt(): string {
    return this.#record.startedAt;
  }
  get ownerPid(): number | undefined {
    return this.#record.owner?.pid;
  }
  get servers(): readonly LabServer[] {
    return describeRecord(this.#record).servers;
  }
  get hasPortableData(): boolean {
    return this.#plan.servers.every(({ stopSignal }) => stopSignal !== undefined);
  }

  async startAll(signal: AbortSignal | undefined): Promise<void> {
    this.#save();
    const { owner } = this.#record;
    if (owner !== undefined) this.#cancelReaping = reapAfterExit(this.#file, owner);
    for (const server of this.#plan.servers) {
      await this.#initialize(server, signal);
      await this.#spawn(server, server.args);
    }
    await Promise.all(this.#plan.servers.map((server) => this.#untilReady(server, signal)));
    await this.#plan.join?.();
    await waitUntilTogether(this.#plan, signal);
    this.#record = { ...this.#record, starting: undefined };
    this.#save();
  }

  async kill(name: string): Promise<void> {
    const server = this.#planOf(name);
    const running = this.#running.get(server.name);
    if (running === undefined) return;
    if (running.identity !== undefined) await killGroup(running.identity);
    await waitForEnd(running.child);
    if (server.detachesChildren === true) await killLabProcesses([], this.folder);
    this.#running.delete(name);
  }

  async signal(name: string, signal: 'SIGSTOP' | 'SIGCONT'): Promise<void> {
    const identity = this.#running.get(name)?.identity;
    if (identity !== undefined) await signalGroup(identity, signal, openProcessReader());
  }

  async start(name: string, how: { readonly empty?: boolean } = {}): Promise<void> {
    const server = this.#planOf(name);
    if (this.#isRunning(name)) {
      throw new UsageError(`${name} of lab ${this.id} is already running`, {
        code: 'lab-server-runs',
        hint: 'stop the server before you restart it',
      });
    }
    const args = how.empty === true ? await this.#empty(server) : server.args;
    await this.#initialize(server, undefined);
    await this.#spawn(server, args);
    await this.#untilReady(server, undefined);
  }

  uncopiedState(): Promise<readonly UncopiedState[]> {
    return Promise.all(this.#plan.servers.map(async (one) => (await one.uncopiedState?.()) ?? {}));
  }

  whileStopped<T>(work: () => Promise<T>): Promise<T> {
    const restart = async (): Promise<T> => {
      for (const server of this.#plan.servers)
        await stopCleanly(server, this.#childOf(server.name));
      try {
        return await work();
      } finally {
        for (const server of this.#plan.servers) {
          handOverData(server);
          await this.start(server.name);
        }
      }
    };
    return (this.#restart = restart());
  }

  async stop(): Promise<void> {
    // A restart in progress would leave a server behind.
    if (this.#restart !== undefined) await Promise.allSettled([this.#restart]);
    await removeLab(this.#file, this.#record);
    await Promise.all([...this.#running.values()].map(({ child }) => waitForEnd(child)));
    this.#running.clear();
    this.cancelReaping();
  }

  cancelReaping(): void {
    this.#cancelReaping?.();
  }

  adopt(leader: ProcessIdentity): void {
    adoptProcess(this.folder, leader);
  }

  async #empty(server: ServerPlan): Promise<readonly string[]> {
    rmSync(server.dataDir, { recursive: true, force: true });
    const living = this.#plan.servers.filter(({ name }) => this.#isRunning(name));
    return (await server.rejoinEmpty?.(living.map(({ port }) => port))) ?? server.args;
  }

  /** The command is recorded as the server is, so the lab can be removed at any point of its start. */
  async #initialize(plan: ServerPlan, signal: AbortSignal | undefined): Promise<void> {
    const { initialization, dataDir } = plan;
    makeFolder(dataDir, 0o700);
    if (initialization === undefined || readdirSync(dataDir).length > 0) return;
    if (await unpackEmptyData(plan, this.#env)) return;
    const command = { ...plan, file: initialization.file, entrance: undefined };
    await this.#spawn(command, initialization.args);
    await waitUntilInitialized(plan, this.#childOf(plan.name), signal);
    await keepEmptyData(plan, this.#env);
  }

  async #spawn(plan: ServerPlan, args: readonly string[]): Promise<void> {
    const { entrance } = plan;
    const closeEntrance = entrance && (await (entrance.open ?? openEntrance)(plan, entrance));
    const child = spawnServer(plan, args, this.#env);
    if (closeEntrance) child.once('exit', closeEntrance).once('error', closeEntrance);
    const identity = child.pid === undefined ? undefined : await identify(child.pid);
    this.#running.set(plan.name, { child, identity });
    if (identity === undefined) return;
    const others = this.#record.servers.filter(({ name }) => name !== plan.name);
    const { name, port, otherPorts, dataDir, logFile } = plan;
    const entry = { name, ...identity, host: '127.0.0.1', port, otherPorts, dataDir, logFile };
    this.#record = {
      ...this.#record,
      servers: [...others, entry].sort((a, b) => a.name.localeCompare(b.name)),
    };
    this.#save();
  }

  async #untilReady(plan: ServerPlan, signal: AbortSignal | undefined): Promise<void> {
    await waitUntilReady(plan, this.#childOf(plan.name), signal);
  }

  #childOf(name: string): ChildProcess {
    const running = this.#running.get(name);
    if (running === undefined) throw unknownServer(name, this.#plan);
    return running.child;
  }

  #planOf(name: string): ServerPlan {
    const plan = this.#plan.servers.find((server) => server.name === name);
    if (plan === undefined) throw unknownServer(name, this.#plan);
    return plan;
  }

  /** Also false for a server that was killed externally. */
  #isRunning(name: string): boolean {
    const running = this.#running.get(name);
    return running !== undefined && !hasEnded(running.child);
  }

  #save(): void {
    writeRecord(this.#file, this.#record);
  }
}

function unknownServer(name: string, plan: LabPlan): UsageError {
  return new UsageError(`this lab has no server "${name}"`, {
    code: 'unknown-lab-server',
    hint: `it has ${plan.servers.map((server) => server.name).join(', ')}`,
  });
}
