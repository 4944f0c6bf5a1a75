/**
 * Takes the servers of any source down, and brings them back. It judges each action by its effect,
 * writes the way back to the journal first, and injects nothing after an undo has failed.
 */
import { formatDuration } from '../../domain/duration.ts';
import { errorMessage, notApplied, UndoFailed } from '../../domain/errors.ts';
import type { ClusterReport } from '../../domain/run/cluster-report.ts';
import { problemTexts, type ClusterHealth, type Member } from '../protocol/cluster-access.ts';
import type { UndoJournal } from '../recovery/undo-journal.ts';
import { commandLimitMs } from './server-command.ts';
import { pollHealth, type CommandFailure, type ServerSource } from './server-source.ts';
import { commandFailed, watchEffect } from './command-effect.ts';
import {
  recoveryOf,
  stateBefore,
  type Injection,
  type RecoveryAction,
  type ServerAction,
} from '../../domain/run/server-command.ts';
import { ClusterWatch } from './cluster-watch.ts';
import {
  intervalFor,
  isAffected,
  isAnswering,
  requireBack,
  silenceMsOf,
  silentMembers,
  watchProcess,
  watchAddress,
} from './server-state.ts';
import { neverAborted } from '../../domain/waiting.ts';

/** The run that has to leave these servers whole. */
export interface DriverOwner {
  readonly journal: Pick<UndoJournal, 'will' | 'flush' | 'done'>;
  /** When it aborts, the servers are brought back at once. */
  readonly signal: AbortSignal;
  readonly onNote?: ((note: string) => void) | undefined;
}

/** A server that this driver took down, or is taking down. */
interface Outage {
  readonly member: Member;
  readonly undo: RecoveryAction;
  /** When its command began, by `performance.now()`. */
  readonly sinceMs: number;
  readonly journalId: number | undefined;
  /** An undo before this has settled would do nothing, and the server would go down after it. */
  readonly injection: Promise<unknown>;
  recovery?: Promise<void> | undefined;
}

/** A partition may leave a server reachable from here, so the wait for its silence is short. */
const frozenWithinMs = 15_000;

export class ServerDriver {
  readonly source: ServerSource;
  readonly #owner: DriverOwner | undefined;
  readonly #watch: ClusterWatch;
  readonly #commandFailures = new Set<string>();
  readonly #outages = new Map<string, Outage>();
  #promoted: Member | undefined;
  #failure: string | undefined;
  #isInUse = false;
  #longestOutageMs = 0;
  #kills = 0;
  #mostKilledAtOnce = 0;

  /** @param owner absent if the servers end with the run */
  constructor(source: ServerSource, owner?: DriverOwner) {
    this.source = source;
    this.#owner = owner;
    this.#watch = new ClusterWatch(source);
    owner?.signal.addEventListener('abort', () => void this.#stop(), { once: true });
  }

  /** Why no further fault may be injected. */
  get failure(): string | undefined {
    return this.#failure;
  }

  get frozen(): readonly string[] {
    return this.#awaiting('thaw');
  }

  get isolated(): readonly string[] {
    return this.#awaiting('rejoin');
  }

  /** Aborts when the run is stopped, and the servers are brought back. */
  get stopSignal(): AbortSignal {
    return this.#owner?.signal ?? neverAborted();
  }

  answers(name: string, timeoutMs?: number): Promise<boolean> {
    return isAnswering(this.source, this.#member(name), timeoutMs);
  }

  /** Undefined if neither the effect nor its absence was seen. */
  shows(action: Injection, name: string): Promise<boolean | undefined> {
    return isAffected(this.source, this.#member(name), recoveryOf(action));
  }

  /**
   * Isolates a server, or begins a custom fault on it.
   * @param onExit is called when the command exits, which can be before or after its effect
   * @returns whether the effect was seen @throws {FaultNotApplied} if the command failed
   */
  async disturb(action: Injection, name: string, onExit?: () => void): Promise<boolean> {
    this.#requireSurvival(action, [name]);
    const hasEffect = async (): Promise<boolean> => (await this.shows(action, name)) === true;
    return this.#takeDown(action, this.#member(name), hasEffect, this.source.recoveryMs, onExit);
  }

  /** For a command that may have hit other servers without silencing them. All of them are undone. */
  distrust(action: Injection, reason: string): void {
    this.#failure ??= reason;
    this.#adopt(
      action,
      this.source.members.filter(({ name }) => !this.#outages.has(name)),
    );
  }

  /**
   * Resolves when the process has ended. A supervisor may already have started another.
   * @throws {FaultNotApplied} if it has not ended
   */
  async kill(name: string, { losesQuorum } = { losesQuorum: false }): Promise<void> {
    if (!losesQuorum) this.#requireSurvival('kill', [name]);
    const { recoveryMs } = this.source;
    const member = this.#member(name);
    const limit = formatDuration(recoveryMs);
    const hasEnded = await watchProcess(this.source, member);
    if (!(await this.#takeDown('kill', member, hasEnded, recoveryMs)))
      throw notApplied(`${name} still answers ${limit} after its "kill" command`);
    this.#countKills(1);
  }

  /**
   * @param areCutOff whether their peers miss them, because they may still be reachable from here
   * @throws {FaultNotApplied} if a command failed
   * @returns whether the effect was seen on all of them
   */
  async freeze(names: readonly string[], areCutOff?: () => Promise<boolean>): Promise<boolean> {
    this.#requireSurvival('freeze', names);
    const withinMs = Math.min(frozenWithinMs, this.source.recoveryMs);
    const freezing = names.map((name) => {
      const isSilent = async (): Promise<boolean> =>
        !(await this.answers(name, silenceMsOf(this.source))) || (await areCutOff?.()) === true;
      return this.#takeDown('freeze', this.#member(name), isSilent, withinMs);
    });
    await Promise.allSettled(freezing);
    return (await Promise.all(freezing)).every(Boolean);
  }

  /**
   * Undoes the faults on these servers, all at once, and waits until they are back.
   * @throws {UndoFailed}
   */
  async recover(names: readonly string[], { empty } = { empty: false }): Promise<void> {
    const recoveries = names
      .flatMap((name) => this.#outages.get(name) ?? [])
      .map((outage) => (outage.recovery ??= this.#recover(outage, empty)));
    await Promise.allSettled(recoveries);
    await Promise.all(recoveries);
  }

  /** Makes a replica the primary at the target's address. @throws {FaultNotApplied} */
  async promote(name: string): Promise<void> {
    const { recoveryMs } = this.source;
    const member = this.#member(name);
    const what = `"promote" command for server ${name}`;
    const hasMoved = await watchAddress(this.source, member);
    this.#requireSafe();
    const move = (): Promise<boolean> =>
      watchEffect(what, this.#act('promote', member), hasMoved, recoveryMs);
    if (!(await this.#journaled(what, undefined, move)))
      throw notApplied(`the target's address does not lead to ${name} after its "promote" command`);
    this.#promoted = member;
    await this.#followPromoted();
  }

  /** @throws {FaultNotApplied} */
  async failover(): Promise<void> {
    this.#requireSafe();
    const failure = await this.source.failover?.();
    if (failure !== undefined) throw commandFailed('"failover" command', failure);
  }

  /** Waits up to `recovery` for the cluster to be whole, unless a fault keeps a server down. */
  untilWhole(signal?: AbortSignal, lock?: string): Promise<ClusterHealth> {
    const withinMs = this.#outages.size > 0 ? 0 : this.source.recoveryMs;
    return pollHealth(() => this.#readHealth(lock), withinMs, signal);
  }

  /** Call it before a fault. One that builds on an active fault is let through. @throws {FaultNotApplied} */
  async requireWhole(signal: AbortSignal): Promise<void> {
    this.#requireSafe();
    if (this.#outages.size > 0) return;
    const health = await this.untilWhole(signal);
    if (health.problems.length > 0) throw notApplied(this.#notWhole(health));
  }

  /** Call it before each execution, and `restore` after it. @throws {FaultNotApplied} */
  async admit(signal: AbortSignal): Promise<void> {
    await this.requireWhole(signal);
    this.#isInUse = true;
  }

  /** Brings every server back, and waits until the cluster is whole. @throws {UndoFailed} */
  async restore(): Promise<void> {
    if (!this.#isInUse) return;
    this.#isInUse = false;
    const wasDown = this.#outages.size > 0;
    await Promise.allSettled([...this.#outages.values()].map(({ injection }) => injection));
    const failure = await this.#recoverAll();
    if (failure === undefined && (wasDown || this.#owner?.signal.aborted === true))
      this.#owner?.onNote?.('waiting until every server answers and the replicas are in sync');
    const health = await this.untilWhole();
    if (failure === undefined && health.problems.length === 0) return;
    throw new UndoFailed(failure ?? this.#notWhole(health), { code: 'server-not-back' });
  }

  /** Undefined if the servers were never checked. */
  report(): ClusterReport | undefined {
    const state = this.#watch.report();
    if (state === undefined) return undefined;
    const ongoingMs = [...this.#outages.values()].map(({ sinceMs }) => performance.now() - sinceMs);
    return {
      ...state,
      kills: this.#kills,
      mostKilledAtOnce: this.#mostKilledAtOnce,
      longestOutageMs: Math.round(Math.max(this.#longestOutageMs, ...ongoingMs)),
      commandFailures: [...this.#commandFailures],
    };
  }

  async #readHealth(lock: string | undefined): Promise<ClusterHealth> {
    const unseen = [...this.#outages]
      .filter(([, { undo }]) => undo !== 'start' && undo !== 'thaw')
      .map(([subject, { undo }]) => ({ subject, text: `may still be ${stateBefore(undo)}` }));
    const health = await this.#watch.read(lock, unseen);
    if (health.problems.length > 0) await this.#followPromoted();
    else this.#promoted = undefined;
    return health;
  }

  async #act(action: ServerAction, member: Member): Promise<CommandFailure> {
    const failure = await this.source.act(action, member);
    if (failure !== undefined)
      this.#commandFailures.add(`"${action}" command for server ${member.name} failed: ${failure}`);
    return failure;
  }

  async #stop(): Promise<void> {
    for (const [name, { undo }] of this.#outages)
      this.#owner?.onNote?.(
        `stopping: ${name} is ${stateBefore(undo)}; "${undo}" runs as soon as its previous command has ended`,
      );
    await this.#recoverAll();
  }

  /** Without elections, nothing else tells the other servers about a new primary. */
  async #followPromoted(): Promise<void> {
    const { access, target, members, protectsData } = this.source;
    if (this.#promoted === undefined || protectsData) return;
    const others = members.filter((one) => one !== this.#promoted && !this.#outages.has(one.name));
    await access.follow?.(target, others, this.#promoted);
  }

  #notWhole(health: ClusterHealth): string {
    const message = `the cluster is not whole after ${formatDuration(this.source.recoveryMs)}: ${problemTexts(health).join('; ')}`;
    this.#failure ??= message;
    return message;
  }

  #requireSafe(): void {
    this.#owner?.signal.throwIfAborted();
    if (this.#failure !== undefined)
      throw notApplied(`no further fault is injected: ${this.#failure}`);
  }

  #requireSurvival(action: Injection, names: readonly string[]): void {
    this.#watch.requireSurvival([
      ...[...this.#outages].map(([name, { undo }]) => ({ name, isKilled: undo === 'start' })),
      ...names.map((name) => ({ name, isKilled: action === 'kill' })),
    ]);
  }

  async #takeDown(
    action: Injection,
    member: Member,
    isDown: () => Promise<boolean>,
    withinMs: number,
    onExit?: () => void,
  ): Promise<boolean> {
    const { name } = member;
    const { source } = this;
    this.#requireSafe();
    if (this.#outages.has(name)) throw notApplied(`${name} is already down`);
    if (this.#outages.size >= (source.mostDown ?? Infinity))
      throw notApplied(`without ${name}, more servers would be down than the plan allows`);
    const what = `"${action}" command for server ${name}`;
    const outage = this.#planUndo(action, member);
    const injection = this.#journaled(what, member, async () => {
      const hasEffect = async (): Promise<boolean> =>
        (await isDown()) || (await this.#silentOthers()).length > 0;
      try {
        const command = this.#act(action, member).finally(onExit);
        return await watchEffect(what, command, hasEffect, withinMs, intervalFor(outage.undo));
      } finally {
        await this.#requireOthersUp(action, what);
      }
    });
    this.#outages.set(name, { ...outage, injection });
    return injection;
  }

  #planUndo(action: Injection, member: Member): Omit<Outage, 'injection'> {
    const undo = recoveryOf(action);
    const state = stateBefore(undo);
    const entry = this.source.undoOf?.(undo, member);
    const journalId = entry && this.#owner?.journal.will(`server ${member.name} ${state}`, entry);
    return { member, undo, journalId, sinceMs: performance.now() };
  }

  #adopt(action: Injection, members: readonly Member[]): void {
    const injection = Promise.resolve();
    for (const member of members)
      this.#outages.set(member.name, { ...this.#planUndo(action, member), injection });
  }

  /** A user's command can hit the wrong server, or several. They are brought back with the rest. */
  async #requireOthersUp(action: Injection, what: string): Promise<void> {
    const silent = await this.#silentOthers();
    if (silent.length === 0) return;
    this.#adopt(action, silent);
    if (action === 'kill') this.#countKills(silent.length);
    const names = silent.map(({ name }) => name).join(', ');
    this.#failure ??= `${names} stopped answering after the ${what}: check which server that command acts on`;
    throw notApplied(this.#failure);
  }

  #silentOthers(): Promise<readonly Member[]> {
    return silentMembers(this.source, ({ name }) => !this.source.lab && !this.#outages.has(name));
  }

  #countKills(count: number): void {
    this.#kills += count;
    this.#mostKilledAtOnce = Math.max(this.#mostKilledAtOnce, this.#awaiting('start').length);
  }

  /** A command can outlive this process. The journal entry makes the watchdog wait for it. */
  async #journaled<T>(what: string, down: Member | undefined, work: () => Promise<T>): Promise<T> {
    const journal = this.#owner?.journal;
    if (journal === undefined) return work();
    const endsMs = Date.now() + commandLimitMs(this.source.recoveryMs);
    const id = journal.will(what, { type: 'await-command', endsMs, down: down?.endpoint });
    try {
      await journal.flush(id);
      return await work();
    } finally {
      journal.done(id);
    }
  }

  async #recover(outage: Outage, empty: boolean): Promise<void> {
    const { member, undo, journalId } = outage;
    const { source } = this;
    await Promise.allSettled([outage.injection]);
    try {
      const failure = await (empty && source.lab
        ? source.lab.startEmpty(member)
        : this.#act(undo, member));
      await requireBack(source, member, undo, failure);
    } catch (error) {
      this.#failure ??= errorMessage(error);
      outage.recovery = undefined;
      throw error;
    }
    this.#longestOutageMs = Math.max(this.#longestOutageMs, performance.now() - outage.sinceMs);
    this.#outages.delete(member.name);
    if (journalId !== undefined) this.#owner?.journal.done(journalId);
  }

  #recoverAll(): Promise<CommandFailure> {
    return this.recover([...this.#outages.keys()]).then(() => undefined, errorMessage);
  }

  #awaiting(action: RecoveryAction): readonly string[] {
    return [...this.#outages].filter(([, { undo }]) => undo === action).map(([name]) => name);
  }

  #member(name: string): Member {
    const member = this.source.members.find((one) => one.name === name);
    if (member === undefined) throw notApplied(`unknown server ${name}`);
    return member;
  }
}
