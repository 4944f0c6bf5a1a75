/** Runs one case of the table: a run without workers, its ending, and whatever heals after it. */
import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { DriverJournal } from '../../../../src/chaos/drivers/outages.ts';
import { clearFaults } from '../../../../src/chaos/clear-faults.ts';
import type { LivePermissions } from '../../../../src/chaos/drivers/live-permissions.ts';
import { ServerDriver } from '../../../../src/chaos/drivers/server-driver.ts';
import { tryFreeze } from '../../../../src/chaos/drivers/freeze-trial.ts';
import { EarlyEnd } from '../../../../src/chaos/early-end.ts';
import { healJournal } from '../../../../src/chaos/heal.ts';
import { markTarget } from '../../../../src/chaos/live/run-marker.ts';
import { permissionKey } from '../../../../src/chaos/protocol/cluster-access.ts';
import type { ChaosSystems } from '../../../../src/chaos/protocol/systems.ts';
import { readJournal, UndoJournal } from '../../../../src/chaos/recovery/undo-journal.ts';
import type { OutagePlan } from '../../../../src/chaos/server-faults/outage-plan.ts';
import type { ActiveFault } from '../../../../src/chaos/server-faults/fault.ts';
import {
  clusterLine,
  needsRepair,
  repairCluster,
} from '../../../../src/main/commands/heal/clusters.ts';
import type { ContextsFile } from '../../../../src/cli/config/contexts-file.ts';
import type { Io } from '../../../../src/cli/io.ts';
import { deferred } from '../../../../src/base/domain/deferred.ts';
import { expectedError, failedPath, FaultNotApplied } from '../../../../src/base/domain/errors.ts';
import { urlWithoutPassword } from '../../../../src/base/domain/full-url.ts';
import { withRunOutcome } from '../../../../src/chaos/result/of-run.ts';
import { isLeftBroken } from '../../../../src/chaos/model/cluster-report.ts';
import type { RunReport } from '../../../../src/chaos/model/run-report.ts';
import { neverAborted } from '../../../../src/base/domain/waiting.ts';
import { untilTrue } from '../../../../src/base/platform/until-true.ts';
import { summarySpan } from '../../../../src/scenario-run/reports/words.ts';
import type { FaultContext } from '../../../../src/scenario-run/faults/fault.ts';
import { catalog } from '../../../helpers/chaos.ts';
import { advanceUntil, sleep } from '../../../helpers/virtual-clock.ts';
import {
  supervisorEndings,
  type Aftermath,
  type Ending,
  type Subject,
} from '../../../helpers/way-back.ts';
import { addressPort, found, sentinelPorts, SimulatedCluster, type Topology } from './cluster.ts';
import type { Machine } from './machine.ts';
import { host } from './redis-commands.ts';
import { partial } from '../../../helpers/partial.ts';

const recoveryMs = 6000;
const lock = 'fencepost-run-lock';
const noSecrets = { password: undefined, resourceUrl: undefined };

/** Replace the commands of each server. */
type Hooks = Readonly<Record<string, string | undefined>>;

export function contextOf(topology: Topology, changes: Hooks = {}) {
  const hosts = (ports: number[]) => ports.map((port) => `${host}:${port}`).join();
  const url = {
    sentinel: `redis+sentinel://${hosts(sentinelPorts)}/main`,
    cluster: `redis+cluster://${hosts([1])}`,
    moving: `redis://${hosts([addressPort])}`,
    fixed: `redis://${hosts([1])}`,
    ensemble: `etcd://${hosts([1])}`,
  }[topology];
  const actions = ['kill', 'start', 'freeze', 'thaw', 'isolate', 'rejoin'];
  if (topology === 'moving') actions.push('promote');
  const hooks = { ...Object.fromEntries(actions.map((action) => [action, action])), ...changes };
  const permissions: LivePermissions = {
    allowed: [...catalog.faultNames, 'own-fault'],
    context: 'staging',
    destructive: true,
    recoveryMs,
    servers: new SimulatedCluster(topology).servers.map(({ name, port }) => ({
      name,
      endpoint: { host, port },
      hooks,
    })),
    faults: [{ name: 'own-fault', begin: 'begin', end: 'end', proof: 'proof', server: 'primary' }],
    failover: topology === 'moving' ? 'failover' : undefined,
  };
  return { target: catalog.parseTarget(url), permissions };
}

export interface Stage {
  readonly machine: Machine;
  readonly systems: ChaosSystems;
  readonly topology: Topology;
  readonly subject: Subject;
  readonly folder: string;
  readonly hooks?: Hooks;
  readonly recoveryMs?: number;
  readonly isDestructive?: boolean;
  /** Applies from the marker to the end of the run. */
  readonly obstacleTo?: Machine['obstacleTo'];
  /** The guards that the user overrides. */
  readonly overridden?: readonly string[];
  /** The time between two steps. */
  readonly pauseMs?: number;
  /** Changes the cluster before the run. */
  readonly arrange?: (cluster: SimulatedCluster) => void;
}

type Ended = Pick<Aftermath, 'exitCode' | 'lastLine'> & {
  readonly report?: RunReport;
  readonly plan?: OutagePlan | undefined;
};

/** @param point the number of the event after which the ending is applied */
export async function runCase(stage: Stage, ending: Ending, point = -1) {
  const { machine, topology, folder } = stage;
  machine.reset(topology);
  const { cluster } = machine;
  const until = new Date(Date.now() + 3_600_000).toISOString();
  cluster.write(found(cluster.primaryFor(permissionKey)), permissionKey, until);
  stage.arrange?.(cluster);
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder);
  const [first, second] = [await newRun(stage, 'first'), await newRun(stage, 'second')];
  const death = deferred<undefined>();
  let secondEnd: Promise<Ended> | undefined;
  const apply: Record<Ending, () => unknown> = {
    ...supervisorEndings((delayMs) => () => (cluster.restartsDeadAfterMs = delayMs)),
    none: () => undefined,
    'no-failover': () => (cluster.failsOver = false),
    deadline: () => {
      first.deadline.abort();
    },
    sigterm: () => {
      first.signal.abort('SIGTERM');
    },
    'kill-9': () =>
      machine.kill().then(() => {
        death.resolve(undefined);
      }),
    'lost-runner': () => apply['kill-9'](),
    'second-run': () => (secondEnd = second.run(() => undefined)),
    'failed-disk': () => (machine.isDiskFull = true),
    'lost-state': () => {
      rmSync(folder, { recursive: true });
    },
  };
  const events: string[] = [];
  const onEvent = (event: string) => {
    if (first.isActive && events.push(event) - 1 === point) apply[ending]();
  };
  machine.onEvent = onEvent;
  machine.obstacleTo = (...command) =>
    first.isActive ? stage.obstacleTo?.(...command) : undefined;
  const play = async (): Promise<Ended> => {
    const ended = await Promise.race([first.run(onEvent), death.promise]);
    first.isActive = false;
    await secondEnd;
    if (ended !== undefined) return ended;
    return ending === 'lost-runner'
      ? healByContext({ ...stage, folder: join(folder, 'other-runner') })
      : healByJournal(stage, first.file, true);
  };
  const ended = await advanceUntil(play());
  // A command that is still to take effect must not be able to break a cluster that was called whole.
  const isQuiet = () => {
    cluster.catchUp();
    return performance.now() >= machine.quietAtMs;
  };
  await advanceUntil(untilTrue(isQuiet, Infinity, undefined, 1000));
  const isWhole = cluster.isWhole();
  // A replica needs a moment to copy an empty primary, and a pause ends by itself.
  await advanceUntil(sleep(3000));
  const aftermath: Aftermath = {
    ...ended,
    isWhole,
    hasCanary: cluster.hasCanary(),
    changedSettings: cluster.changedSettings,
    didOverlap: second.injectedAtMs < first.restoredAtMs,
  };
  return { ...aftermath, events, report: ended.report, plan: ended.plan, file: first.file };
}

export async function healByJournal(
  { systems }: Stage,
  file: string,
  isWatchdog = false,
): Promise<Ended> {
  const journal = found(readJournal(file));
  const { left } = await healJournal(systems, journal, noSecrets, { isWatchdog });
  return left.length === 0
    ? { exitCode: 0, lastLine: '' }
    : { exitCode: 7, lastLine: `not undone: ${left.join('; ')}` };
}

/** @param listed the names in `servers`, if not all @param starts those in `--start` */
export async function healByContext(
  { systems, topology, folder }: Pick<Stage, 'systems' | 'topology' | 'folder'>,
  { listed, starts = [] }: { listed?: readonly string[]; starts?: readonly string[] } = {},
): Promise<Ended> {
  const { target, permissions } = contextOf(topology);
  const servers = permissions.servers.filter(({ name }) => listed?.includes(name) ?? true);
  const context = { ...permissions, servers, name: 'staging', target, chaosAllowed: true };
  const file = partial<ContextsFile>({ byName: new Map([['staging', context]]) });
  const io = partial<Io>({
    env: { XDG_STATE_HOME: folder },
    signal: neverAborted(),
    err: () => undefined,
  });
  const state = await repairCluster('staging', starts, { systems, file, io });
  return { exitCode: needsRepair(state) ? 7 : 0, lastLine: clusterLine(state, true) };
}

/** A fault that prepares the last one lasts until that has ended. */
function endsAtOnce({ steps }: Subject, { fault }: Subject['steps'][number]): boolean {
  return steps.at(-1)?.fault.preparedBy !== fault.name;
}

/** The journal is opened first, because the virtual clock does not wait for a disk. */
async function newRun(stage: Stage, runId: string) {
  const origin = { target: urlWithoutPassword(contextOf(stage.topology).target), recoveryMs };
  const env = { XDG_STATE_HOME: stage.folder };
  return new Run(stage, runId, await UndoJournal.open(env, runId, stage.folder, origin));
}

/** Follows `runAndUndo` and the end of an execution in src/scenario-run/engine. */
class Run {
  readonly signal = new AbortController();
  readonly deadline = new AbortController();
  /** From the marker to the end. */
  isActive = false;
  injectedAtMs = Infinity;
  restoredAtMs = 0;
  readonly #stage: Stage;
  readonly #runId: string;
  readonly #journal: UndoJournal;

  constructor(stage: Stage, runId: string, journal: UndoJournal) {
    this.#stage = stage;
    this.#runId = runId;
    this.#journal = journal;
  }

  get file() {
    return this.#journal.file;
  }

  run(onEvent: (event: string) => void): Promise<Ended> {
    return this.#run(onEvent).catch((error: unknown) => {
      const { exitCode, message } = expectedError(error);
      return { exitCode, lastLine: message };
    });
  }

  async #run(onEvent: (event: string) => void): Promise<Ended> {
    const { systems, topology, subject, machine } = this.#stage;
    const end = new EarlyEnd(this.signal.signal, { limitMs: 1, signal: this.deadline.signal });
    const steps = subject.steps.map((step) => ({ ...step, id: step.fault.name }));
    const planned = steps.flatMap((step) =>
      endsAtOnce(subject, step) ? [step, { ends: step.id }] : step,
    );
    const { target, permissions } = contextOf(topology, this.#stage.hooks);
    const { recoveryMs: waitMs = recoveryMs, isDestructive: destructive = true } = this.#stage;
    const { servers: source, outages: plan } = await clearFaults(
      {
        target,
        permissions: { ...permissions, recoveryMs: waitMs, destructive },
        systems,
        faults: steps.map(({ id }) => id),
        sequences: [{ name: subject.name, steps: planned, executions: 1 }],
        overrides: new Map(this.#stage.overridden?.map((guard) => [guard, 'a test'])),
        isDryRun: false,
      },
      { signal: end.signal, onNote: () => undefined, onFindings: () => undefined },
    );
    const whats: string[] = [];
    const file = this.#journal;
    const recording =
      (method: 'will' | 'did'): DriverJournal['will'] =>
      (what, undo) => {
        if (machine.isHalted) return -1;
        const id = file[method](what, undo);
        onEvent((whats[id] = `journal: ${what}`));
        return id;
      };
    const journal: DriverJournal = {
      will: recording('will'),
      did: recording('did'),
      get failure() {
        return file.failure;
      },
      flush: async () => machine.whileAlive(),
      done: (id) => {
        if (machine.isHalted) return;
        this.#journal.done(id);
        onEvent(`done with ${whats[id]}`);
      },
    };
    const servers = new ServerDriver(found(source), { journal, signal: end.signal });
    const marker = await markTarget(systems, servers.source.target, this.#runId, journal, servers);
    this.isActive = true;
    await tryFreeze(servers, undefined).catch(async (error: unknown) => {
      await marker.release();
      throw error;
    });
    const isUndone = await this.#execute(servers, journal, end.signal);
    this.isActive = false;
    this.restoredAtMs = performance.now();
    await marker.release();
    await machine.whileAlive();
    const cluster = servers.report();
    const report = withRunOutcome(
      partial<RunReport>({
        tookMs: 0,
        undoFailed: !this.#journal.close() || !isUndone || isLeftBroken(cluster),
        cluster,
        cells: [{ outcome: end.result?.outcome ?? 'inconclusive', problems: [], controls: [] }],
        notApplicable: [],
      }),
    );
    return { exitCode: report.exitCode, lastLine: summarySpan(report).text, report, plan };
  }

  /** @returns whether every undo succeeded */
  async #execute(
    servers: ServerDriver,
    journal: DriverJournal,
    signal: AbortSignal,
  ): Promise<boolean> {
    const { systems, subject, machine } = this.#stage;
    const { target } = servers.source;
    const protocol = await systems.openProtocol('unfenced', target.kind);
    const observer = await protocol.observe({ target, requestTimeoutMs: 0, clientName: '' });
    const ends: (() => Promise<void>)[] = [];
    const begin = async ({ fault, options }: Subject['steps'][number]) => {
      const ids: number[] = [];
      const done = () => ids.splice(0).map(journal.done);
      const context: Partial<FaultContext> = {
        ...{ support: systems.supportOf(target.kind), target, lock, observer, servers, options },
        worker: { id: 'A' } as FaultContext['worker'],
        signal,
        nowNs: () => 0n,
        divideClients: () => undefined,
        withoutPolling: (work) => work(),
        willDo: (what, undo) => journal.flush(ids.push(journal.will(what, undo))),
      };
      const active: ActiveFault = await fault
        .begin(context as FaultContext)
        .catch((error: unknown) => {
          if (error instanceof FaultNotApplied) done();
          throw error;
        });
      ends.unshift(() =>
        active
          .end()
          .then(done)
          .then(() => undefined),
      );
    };
    try {
      await servers.admit(signal);
      this.injectedAtMs = performance.now();
      for (const step of subject.steps) {
        const primary = machine.cluster.primaryFor(lock);
        if (step === subject.steps.at(-1) && primary) machine.cluster.write(primary, lock, 'A');
        await begin(step);
        await sleep(this.#stage.pauseMs ?? 200, undefined, { signal });
        if (endsAtOnce(subject, step)) for (const end of ends) await end();
      }
    } catch (error) {
      if (!signal.aborted && failedPath(error) === undefined) expectedError(error);
    }
    const failures = [await servers.restore().catch(expectedError)];
    for (const end of ends) failures.push(await end().catch(expectedError));
    return failures.every((failure) => failure === undefined);
  }
}
