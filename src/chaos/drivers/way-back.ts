/** What a run keeps so that it can restore its cluster: the marker, the witness and the outages. */
import { formatDuration } from '../../base/domain/duration.ts';
import { expectedError, notApplied, UndoFailed } from '../../base/domain/errors.ts';
import { oweRestoration } from '../../base/platform/owed-restoration.ts';
import type { ClusterReport } from '../model/cluster-report.ts';
import { stateBefore, type ServerAction } from '../fault-table/server-command.ts';
import {
  problemTexts,
  type ClusterHealth,
  type HealthProblem,
  type Member,
} from '../protocol/cluster-access.ts';
import { ClusterWatch } from './cluster-watch.ts';
import { CommandLog, lateProblem } from './late-commands.ts';
import { Outages, type DriverJournal, type Outage } from './outages.ts';
import { restoreCluster, type RestoreResult, type WholeCheck } from './restore.ts';
import type { CommandFailure, ServerSource } from './server-source.ts';
import {
  dataLoss,
  isWitnessKept,
  recordStopped,
  removeWitness,
  writeWitness,
  type Witness,
} from './witness.ts';

/** The run that has to leave these servers whole. */
export interface DriverOwner {
  readonly journal: DriverJournal;
  /** When it aborts, the servers are brought back at once. */
  readonly signal: AbortSignal;
  readonly onNote?: ((note: string) => void) | undefined;
}

/** The run marker, as the run that has taken it sees it. */
export interface OwnMarker {
  /** Another run has been seen to hold it. */
  readonly isTaken: boolean;
  /** Renews it now, or takes it again if it is gone. @returns whether this run holds it */
  confirm(): Promise<boolean>;
}

interface Guarded {
  readonly witness: Witness;
  /** The entry of the witness. */
  readonly journalId: number | undefined;
}

export class WayBack {
  readonly outages: Outages;
  readonly watch: ClusterWatch;
  readonly commands: CommandLog;
  marker: OwnMarker | undefined;
  /** Why no further fault may be injected. */
  failure: string | undefined;
  hasGivenUp = false;
  /** The latest `promote` or `failover` command. A server is not brought back while that may still run. */
  promotion: Promise<unknown> = Promise.resolve();
  readonly #source: ServerSource;
  readonly #owner: DriverOwner | undefined;
  readonly #commandFailures = new Set<string>();
  readonly #repairs: string[] = [];
  #safeSteps: readonly string[] = [];
  #dataProblems: readonly HealthProblem[] = [];
  #clusterEntry: number | undefined;
  #guarding: Promise<Guarded> | undefined;
  /** A fault may have begun since the servers and the data were last read. */
  #isUnchecked = false;
  #onRestored: (() => void) | undefined;

  constructor(source: ServerSource, owner: DriverOwner | undefined) {
    this.#source = source;
    this.#owner = owner;
    this.outages = new Outages(source, owner?.journal);
    this.watch = new ClusterWatch(source);
    this.commands = new CommandLog(source, owner?.journal);
  }

  /** Runs a command, and keeps its failure for the report. A `proof` is meant to fail once its fault has ended. */
  readonly act = async (action: ServerAction, member: Member): Promise<CommandFailure> => {
    const failure = await this.#source.act(action, member);
    if (failure !== undefined && !action.startsWith('proof '))
      this.#commandFailures.add(`"${action}" command for server ${member.name} failed: ${failure}`);
    return failure;
  };

  readHealth(lock?: string): Promise<ClusterHealth> {
    const unseen = this.outages.all
      .filter(({ undo }) => undo !== 'start' && undo !== 'thaw')
      .map(({ member, undo }) => ({
        subject: member.name,
        text: `may still be ${stateBefore(undo)}`,
      }));
    return this.watch.read(lock, [...unseen, ...this.commands.late.map(lateProblem)]);
  }

  /**
   * Call it on a whole cluster before a fault. It leaves one witness until the next `restore`.
   * @param untilInSync @throws {FaultNotApplied}
   */
  async prepare(untilInSync: () => Promise<void>): Promise<void> {
    if ((await this.marker?.confirm()) === false) {
      this.failure ??= 'the key that marks the target as in use by this run was lost';
      throw notApplied(`no further fault is injected: ${this.failure}`);
    }
    this.#guarding ??= this.#leaveWitness(untilInSync).catch((error: unknown) => {
      this.#guarding = undefined;
      throw error;
    });
    await this.#guarding;
    this.#isUnchecked = true;
    if (this.#owner !== undefined) this.#onRestored ??= oweRestoration();
  }

  /** Call it before a kill, while the cluster takes writes. */
  async announceKill({ name }: Member): Promise<void> {
    if (this.#source.clusterUndo === undefined) return;
    const killed = this.outages.awaiting('start').map(({ member }) => member.name);
    await recordStopped(this.#source, [...killed, name]);
  }

  /** Brings these servers back. @throws {UndoFailed} */
  async recover(outages: readonly Outage[]): Promise<void> {
    const idle = outages.filter(({ recovery }) => recovery === undefined);
    const restoration = idle.length > 0 ? this.#restore(idle, undefined) : undefined;
    for (const outage of idle) {
      outage.recovery = restoration?.then(({ failures }) => {
        outage.recovery = undefined;
        return failures[0];
      });
    }
    const failures = await Promise.all(outages.flatMap(({ recovery }) => recovery ?? []));
    const failure = failures.find((one) => one !== undefined);
    if (failure !== undefined) throw failure;
  }

  /** Brings every server back, and waits until the cluster is whole and has its data. @throws {UndoFailed} */
  async restore(): Promise<void> {
    await Promise.allSettled([this.promotion, ...this.outages.all.map((one) => one.injection)]);
    const guarded = await this.#guarding?.catch(() => undefined);
    await Promise.all(this.outages.all.flatMap(({ recovery }) => recovery ?? []));
    const { failures, problems } = await this.#restore(this.outages.all, {
      readProblems: async () => (await this.readHealth()).problems,
      isDataKept: async () => guarded === undefined || isWitnessKept(this.#source, guarded.witness),
    });
    this.#dataProblems = problems.filter(({ subject }) => subject === 'data');
    this.#isUnchecked = false;
    this.hasGivenUp = failures.length + problems.length > 0;
    if (this.hasGivenUp)
      throw new UndoFailed(failures[0]?.message ?? this.notWhole(problems), {
        code: 'server-not-back',
      });
    await this.#forget(guarded);
  }

  /** Describes the problems, and prevents further faults. */
  notWhole(problems: readonly HealthProblem[]): string {
    const message = `the cluster is not whole after ${formatDuration(this.#source.recoveryMs)}: ${problemTexts({ problems }).join('; ')}`;
    this.failure ??= message;
    return message;
  }

  /** Undefined if the servers were never checked. */
  report(): Omit<ClusterReport, 'kills' | 'mostKilledAtOnce'> | undefined {
    const state = this.watch.report();
    if (state === undefined) return undefined;
    // The last reading of the servers is then older than the fault.
    const stale = this.#isUnchecked ? this.outages.all : [];
    const problems = [
      ...stale.map(({ member, undo }) => `${member.name} may still be ${stateBefore(undo)}`),
      ...(this.#isUnchecked ? ['it was not checked after the last fault'] : state.problems),
      ...problemTexts({ problems: this.#dataProblems }),
    ];
    return {
      ...state,
      healthy: Math.min(state.healthy, state.servers - stale.length),
      problems,
      longestOutageMs: Math.round(this.outages.longestMs),
      commandFailures: [...this.#commandFailures],
      ...(this.#dataProblems.includes(dataLoss) && { lostData: true }),
      ...(this.#repairs.length > 0 && { repairs: this.#repairs }),
      ...(this.#safeSteps.length > 0 && { safeSteps: this.#safeSteps }),
    };
  }

  async #restore(
    outages: readonly Outage[],
    whole: WholeCheck | undefined,
  ): Promise<RestoreResult> {
    const suspects = outages.flatMap((outage) => {
      const injection = Promise.allSettled([outage.injection, this.promotion]);
      const isDisposable = this.#source.clusterUndo === undefined;
      const onBack = (): void => {
        this.outages.end(outage);
      };
      const thaw = outage.freeze === undefined ? [] : [{ ...outage.freeze, injection }];
      return [...thaw, { ...outage, isDisposable, injection, onBack }];
    });
    // What is wrong with a cluster that has had no fault is not this run's to repair.
    const hasFault = outages.length > 0 || this.#guarding !== undefined;
    const restoration = await restoreCluster(
      { ...this.#source, act: this.act },
      {
        suspects,
        whole,
        lateCommands: () => this.commands.late,
        takeMarker: () => Promise.resolve(hasFault && this.marker?.isTaken !== true),
        onRepair: ({ kind, text }) => {
          // Every loss of a primary ends with a server that must follow its successor.
          if (kind !== 'follow') this.#repairs.push(text);
        },
        onNote: this.#owner?.onNote,
      },
    );
    this.failure ??= restoration.failures[0]?.message;
    this.#safeSteps = restoration.safeSteps;
    return restoration;
  }

  async #leaveWitness(untilInSync: () => Promise<void>): Promise<Guarded> {
    const source = this.#source;
    // A lab is discarded, and some of its faults lose data on purpose.
    if (source.lab !== undefined) return { witness: [], journalId: undefined };
    const journal = this.#owner?.journal;
    const entry = source.clusterUndo?.(source.target);
    this.#clusterEntry ??= entry && journal?.will('a fault on the cluster', entry);
    const witness = await writeWitness(source).catch(expectedError);
    if (witness instanceof Error) {
      if (journal === undefined) return { witness: [], journalId: undefined };
      throw notApplied(`the key that shows a loss of data cannot be written: ${witness.message}`);
    }
    await untilInSync();
    const what = 'the check of the data after a fault';
    const journalId = journal?.will(what, { type: 'check-witness', keys: [...witness] });
    if (journalId !== undefined) await journal?.flush(journalId);
    return { witness, journalId };
  }

  /** The witness leaves the journal before the cluster, or a crash in between would look like a loss. */
  async #forget(guarded: Guarded | undefined): Promise<void> {
    const [journal, clusterEntry] = [this.#owner?.journal, this.#clusterEntry];
    this.#guarding = undefined;
    this.#clusterEntry = undefined;
    this.#onRestored?.();
    this.#onRestored = undefined;
    if (guarded?.journalId !== undefined) journal?.done(guarded.journalId);
    if (guarded?.witness.length && journal?.failure === undefined)
      await removeWitness(this.#source, guarded.witness);
    if (clusterEntry !== undefined) journal?.done(clusterEntry);
  }
}
