/**
 * Takes the servers of any source down. It judges each action by its effect, prepares the way back
 * first, and injects nothing after an undo has failed.
 */
import { formatDuration } from '../../base/domain/duration.ts';
import { expectedError, notApplied } from '../../base/domain/errors.ts';
import type { ClusterReport } from '../model/cluster-report.ts';
import type { ClusterHealth, Member } from '../protocol/cluster-access.ts';
import { hasTimedOut } from './server-command.ts';
import { pollHealth, type ServerSource } from './server-source.ts';
import {
  commandFailed,
  commandText,
  describeCommand,
  hasTakenEffect,
  watchEffect,
  type ClusterCommand,
} from './command-effect.ts';
import { FreezeLimits } from './freeze-limits.ts';
import {
  recoveryOf,
  stateBefore,
  type Injection,
  type RecoveryAction,
} from '../fault-table/server-command.ts';
import {
  intervalFor,
  isAffected,
  isAnswering,
  isThawed,
  requireBack,
  silenceMsOf,
  silentMembers,
} from './server-state.ts';
import { neverAborted } from '../../base/domain/waiting.ts';
import type { Outages } from './outages.ts';
import { Repairer } from './repairer.ts';
import { WayBack, type DriverOwner, type OwnMarker } from './way-back.ts';

/** A partition may leave a server reachable from here, so the wait for its silence is short. */
const frozenWithinMs = 15_000;

export class ServerDriver {
  readonly source: ServerSource;
  readonly freezeLimits: FreezeLimits;
  readonly #owner: DriverOwner | undefined;
  readonly #wayBack: WayBack;
  readonly #outages: Outages;
  /** Present from a promotion until the cluster is whole. */
  #repointer: Repairer | undefined;
  #isInUse = false;
  #kills = 0;
  #mostKilledAtOnce = 0;

  /** @param owner absent if the servers end with the run */
  constructor(source: ServerSource, owner?: DriverOwner) {
    this.source = source;
    this.#owner = owner;
    this.#wayBack = new WayBack(source, owner);
    this.#outages = this.#wayBack.outages;
    this.freezeLimits = new FreezeLimits(this.#wayBack);
    owner?.signal.addEventListener('abort', () => void this.#stop(), { once: true });
  }

  /** Why no further fault may be injected. */
  get failure(): string | undefined {
    return this.#wayBack.failure ?? this.#owner?.journal.failure;
  }

  /** The way back was taken to its end, and the cluster is not whole. A watchdog could do no more. */
  get hasGivenUp(): boolean {
    return this.#wayBack.hasGivenUp;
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

  /** From now on, a fault begins only while the run holds this marker. */
  requireMarker(marker: OwnMarker): void {
    this.#wayBack.marker = marker;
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
    const command = { action, member: this.#member(name) };
    return this.#takeDown(command, hasEffect, this.source.recoveryMs, onExit);
  }

  /** Whether this is a live primary whose replicas would copy whatever it has after a restart. */
  isCopiedPrimary(name: string): boolean {
    return this.#owner !== undefined && this.#wayBack.watch.replicationOf(name) !== undefined;
  }

  /** For how long this primary may be left without a successor: in all, and from now on. */
  failoverTime(name: string): { readonly limitMs: number; readonly leftMs: number } {
    const { recoveryMs } = this.source;
    const limitMs = this.frozen.includes(name) ? this.freezeLimits.provenMs : undefined;
    if (limitMs === undefined) return { limitMs: recoveryMs, leftMs: recoveryMs };
    return { limitMs, leftMs: limitMs - this.#outages.longestFrozenMs };
  }

  /** For a command that may have hit other servers without silencing them. All of them are undone. */
  distrust(action: Injection, reason: string): void {
    this.#wayBack.failure ??= reason;
    for (const member of this.source.members)
      if (!this.#outages.has(member.name)) this.#outages.begin(action, member);
  }

  /**
   * Resolves when the process has ended. A supervisor may already have started another.
   * @throws {FaultNotApplied} if it has not ended
   */
  async kill(name: string, { losesQuorum } = { losesQuorum: false }): Promise<void> {
    if (!losesQuorum) this.#requireSurvival('kill', [name]);
    const { recoveryMs, mayLoseAllData } = this.source;
    if (this.isCopiedPrimary(name) && mayLoseAllData !== true)
      throw notApplied(`${name} was not killed, because it could restart without its data`);
    const member = this.#member(name);
    await this.#wayBack.announceKill(member);
    const command = await describeCommand(this.source, 'kill', member);
    const hasEnded = (): Promise<boolean> => hasTakenEffect(this.source, command);
    if (!(await this.#takeDown({ ...command, action: 'kill', member }, hasEnded, recoveryMs)))
      throw notApplied(
        `${name} still answers ${formatDuration(recoveryMs)} after its "kill" command`,
      );
    this.#countKills(1);
  }

  /**
   * Freezes a primary, and kills it only when no restart can make it the primary again.
   * @param failOver resolves once clients are led to a successor
   * @throws {FaultNotApplied}
   */
  async killWhenReplaced(name: string, failOver: () => Promise<unknown>): Promise<void> {
    const member = this.#member(name);
    const command = await describeCommand(this.source, 'kill', member);
    await this.freezeLimits.withinFailover(member, async () => {
      await this.freezeLimits.withinHold(member, () => this.silence(name));
      await failOver();
    });
    await this.#wayBack.announceKill(member);
    this.#requireSafe();
    const what = commandText(command);
    const outage = this.#outages.begin('kill', member);
    const injection = this.#wayBack.commands.track(command, async () => {
      const failure = await this.#wayBack.act('kill', member);
      // A frozen server is silent whether or not the kill has worked.
      if (await isThawed(member, await this.source.act('thaw', member)))
        this.#outages.endFreeze(outage);
      else if (failure !== undefined && hasTimedOut(failure)) throw commandFailed(what, failure);
      await this.#requireOthersUp('kill', what);
      const hasEnded = (): Promise<boolean> => hasTakenEffect(this.source, command);
      return watchEffect(what, Promise.resolve(failure), hasEnded, this.source.recoveryMs);
    });
    outage.injection = injection;
    if (!(await injection)) throw notApplied(`${name} still answers after its "kill" command`);
    this.#countKills(1);
  }

  /** Freezes one server. @throws {FaultNotApplied} if it still answers */
  async silence(name: string): Promise<void> {
    if (!(await this.freeze([name])))
      throw notApplied(`${name} still answers after its "freeze" command`);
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
      return this.#takeDown({ action: 'freeze', member: this.#member(name) }, isSilent, withinMs);
    });
    await Promise.allSettled(freezing);
    return (await Promise.all(freezing)).every(Boolean);
  }

  /**
   * Undoes the faults on these servers, all at once, and waits until they are back.
   * @throws {UndoFailed}
   */
  recover(names: readonly string[]): Promise<void> {
    const outages = this.#outages.all.filter(({ member }) => names.includes(member.name));
    return this.#wayBack.recover(outages);
  }

  /** Starts a killed server whose data a fault has changed on purpose, even if its replicas copy that. */
  async restartInLab(name: string, { empty }: { readonly empty: boolean }): Promise<void> {
    const { source } = this;
    const outage = this.#outages.awaiting('start').find(({ member }) => member.name === name);
    if (source.lab === undefined || outage === undefined)
      throw notApplied(`${name} is not a killed server of the lab`);
    const { member } = outage;
    const failure = await (empty ? source.lab.startEmpty(member) : source.act('start', member));
    await requireBack(source, member, 'start', failure);
    this.#outages.end(outage);
  }

  /** Makes a replica the primary at the target's address. @throws {FaultNotApplied} */
  async promote(name: string): Promise<void> {
    const member = this.#member(name);
    const command = await describeCommand(this.source, 'promote', member);
    const hasMoved = (): Promise<boolean> => hasTakenEffect(this.source, command);
    this.#requireSafe();
    const promotion = this.#wayBack.commands.track(command, () => {
      const exit = this.#wayBack.act('promote', member);
      return watchEffect(commandText(command), exit, hasMoved, this.source.recoveryMs);
    });
    if (!(await (this.#wayBack.promotion = promotion)))
      throw notApplied(`the target's address does not lead to ${name} after its "promote" command`);
    this.#repointer = new Repairer(this.source);
    await this.#repoint();
  }

  /** @throws {FaultNotApplied} */
  async failover(): Promise<void> {
    const command = await describeCommand(this.source, 'failover');
    this.#requireSafe();
    const request = this.#wayBack.commands.track(command, async () => {
      const failure = await this.source.failover?.();
      if (failure !== undefined) throw commandFailed(commandText(command), failure);
    });
    await (this.#wayBack.promotion = request);
  }

  /** Waits up to `recovery` for the cluster to be whole, unless a fault keeps a server down. */
  untilWhole(signal?: AbortSignal, lock?: string): Promise<ClusterHealth> {
    const withinMs = this.#outages.all.length > 0 ? 0 : this.source.recoveryMs;
    return pollHealth(() => this.#readHealth(lock), withinMs, signal);
  }

  /** Call it before a fault. One that builds on an active fault is let through. @throws {FaultNotApplied} */
  async prepareFault(signal: AbortSignal): Promise<void> {
    await this.#requireWhole(signal);
    if (this.#outages.all.length > 0) return;
    await this.#wayBack.prepare(() => this.#requireWhole(signal));
  }

  /** Call it before each execution, and `restore` after it. @throws {FaultNotApplied} */
  async admit(signal: AbortSignal): Promise<void> {
    await this.#requireWhole(signal);
    this.#isInUse = true;
  }

  /** Brings every server back, and waits until the cluster is whole and has its data. @throws {UndoFailed} */
  async restore(): Promise<void> {
    if (!this.#isInUse) return;
    this.#isInUse = false;
    if (this.#outages.all.length > 0 || this.#owner?.signal.aborted === true)
      this.#owner?.onNote?.('waiting until every server answers and the replicas are in sync');
    await this.#wayBack.restore();
  }

  /** Undefined if the servers were never checked. */
  report(): ClusterReport | undefined {
    const state = this.#wayBack.report();
    const { lateKills } = this.#wayBack.commands;
    const mostKilledAtOnce = Math.max(this.#mostKilledAtOnce, lateKills);
    return state && { ...state, kills: this.#kills + lateKills, mostKilledAtOnce };
  }

  /** A slot may be open for an active fault. `restore` closes it. */
  async #readHealth(lock: string | undefined): Promise<ClusterHealth> {
    const health = await this.#wayBack.readHealth(lock);
    const problems = health.problems.filter(({ isOpenSlot }) => isOpenSlot !== true);
    if (problems.length > 0) await this.#repoint();
    else this.#repointer = undefined;
    return { ...health, problems };
  }

  async #stop(): Promise<void> {
    for (const { member, undo } of this.#outages.all)
      this.#owner?.onNote?.(
        `stopping: ${member.name} is ${stateBefore(undo)}; "${undo}" runs as soon as that is safe`,
      );
    // `restore` follows, and reports what is left.
    await this.#wayBack.recover(this.#outages.all).catch(expectedError);
  }

  /** Without elections, nothing else tells the other servers about a new primary. */
  async #repoint(): Promise<void> {
    const repointer = this.#repointer;
    if (repointer === undefined) return;
    const { repairs } = await repointer.observe();
    await repointer.advance(repairs.filter(({ kind }) => kind === 'follow'));
  }

  async #requireWhole(signal: AbortSignal): Promise<void> {
    this.#requireSafe();
    if (this.#outages.all.length > 0) return;
    const { problems } = await this.untilWhole(signal);
    if (problems.length > 0) throw notApplied(this.#wayBack.notWhole(problems));
  }

  #requireSafe(): void {
    this.#owner?.signal.throwIfAborted();
    if (this.failure !== undefined)
      throw notApplied(`no further fault is injected: ${this.failure}`);
  }

  #requireSurvival(action: Injection, names: readonly string[]): void {
    this.#wayBack.watch.requireSurvival([
      ...this.#outages.all.map(({ member, undo }) => ({ ...member, isKilled: undo === 'start' })),
      ...names.map((name) => ({ name, isKilled: action === 'kill' })),
    ]);
  }

  async #takeDown(
    command: ClusterCommand & { readonly action: Injection; readonly member: Member },
    isDown: () => Promise<boolean>,
    withinMs: number,
    onExit?: () => void,
  ): Promise<boolean> {
    const { action, member } = command;
    const { name } = member;
    this.#requireSafe();
    if (this.#outages.has(name)) throw notApplied(`${name} is already down`);
    if (this.#outages.all.length >= (this.source.mostDown ?? Infinity))
      throw notApplied(`without ${name}, more servers would be down than the plan allows`);
    const what = commandText(command);
    const outage = this.#outages.begin(
      action,
      member,
      this.#wayBack.watch.replicationOf(name)?.hasLog,
    );
    const injection = this.#wayBack.commands.track(command, async () => {
      const hasEffect = async (): Promise<boolean> =>
        (await isDown()) || (await this.#silentOthers()).length > 0;
      try {
        const exit = this.#wayBack.act(action, member).finally(onExit);
        return await watchEffect(what, exit, hasEffect, withinMs, intervalFor(outage.undo));
      } finally {
        await this.#requireOthersUp(action, what);
      }
    });
    outage.injection = injection;
    return injection;
  }

  /** A user's command can hit the wrong server, or several. They are brought back with the rest. */
  async #requireOthersUp(action: Injection, what: string): Promise<void> {
    const silent = await this.#silentOthers();
    if (silent.length === 0) return;
    for (const member of silent) this.#outages.begin(action, member);
    if (action === 'kill') this.#countKills(silent.length);
    const names = silent.map(({ name }) => name).join(', ');
    this.#wayBack.failure ??= `${names} stopped answering after the ${what}: check which server that command acts on`;
    throw notApplied(this.#wayBack.failure);
  }

  #silentOthers(): Promise<readonly Member[]> {
    return silentMembers(this.source, ({ name }) => !this.source.lab && !this.#outages.has(name));
  }

  #countKills(count: number): void {
    this.#kills += count;
    this.#mostKilledAtOnce = Math.max(this.#mostKilledAtOnce, this.#awaiting('start').length);
  }

  #awaiting(action: RecoveryAction): readonly string[] {
    return this.#outages.awaiting(action).map(({ member }) => member.name);
  }

  #member(name: string): Member {
    const member = this.source.members.find((one) => one.name === name);
    if (member === undefined) throw notApplied(`unknown server ${name}`);
    return member;
  }
}
