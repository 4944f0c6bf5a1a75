/**
 * Kills, starts, freezes and thaws the servers of any source. It judges each action by its effect,
 * writes the way back to the journal first, and injects nothing after an undo has failed.
 */
import { amount } from '../../domain/amount.ts';
import { formatDuration } from '../../domain/duration.ts';
import { errorMessage, notApplied, UndoFailed } from '../../domain/errors.ts';
import type { ClusterReport } from '../../domain/run/cluster-report.ts';
import { untilTrue } from '../../platform/until-true.ts';
import { problemTexts, type ClusterHealth, type Member } from '../protocol/cluster-access.ts';
import type { UndoJournal } from '../recovery/undo-journal.ts';
import { answers, type Probe } from './probe.ts';
import { commandLimitMs } from './server-command.ts';
import {
  effectAfterFailureMs,
  pollHealth,
  probeIntervalMs,
  requireAnswer,
  type CommandFailure,
  type RecoveryAction,
  type ServerSource,
} from './server-source.ts';
import { commandFailed, watchEffect } from './command-effect.ts';
import { valueOf } from '../../domain/known.ts';
import { quorumLoss } from '../protocol/quorum.ts';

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
  readonly journalId: number | undefined;
  /** An undo before this has settled would do nothing, and the server would go down after it. */
  readonly injection: Promise<unknown>;
  recovery?: Promise<void> | undefined;
}

/** A frozen server is one that does not answer within this time. */
const silenceMs = 700;
/** A partition may leave a server reachable from here, so the wait for its silence is short. */
const frozenWithinMs = 15_000;

export class ServerDriver {
  readonly source: ServerSource;
  readonly #owner: DriverOwner | undefined;
  readonly #probe: Probe;
  readonly #outages = new Map<string, Outage>();
  #promoted: Member | undefined;
  #hiddenReplicas = 0;
  /** As of the last time that the cluster was whole. */
  #voters: readonly string[] = [];
  #lastHealth: ClusterHealth | undefined;
  #failure: string | undefined;
  #isInUse = false;
  #kills = 0;
  #mostKilledAtOnce = 0;

  /** @param owner absent if the servers end with the run */
  constructor(source: ServerSource, owner?: DriverOwner) {
    this.source = source;
    this.#owner = owner;
    this.#probe = { greeting: source.access.greeting, tls: source.target.tls };
    owner?.signal.addEventListener('abort', () => void this.#recoverAll(), { once: true });
  }

  /** Why no further fault may be injected. */
  get failure(): string | undefined {
    return this.#failure;
  }

  get frozen(): readonly string[] {
    return this.#awaiting('thaw');
  }

  answers(name: string, timeoutMs?: number): Promise<boolean> {
    return answers(this.#member(name).endpoint, this.#probe, timeoutMs);
  }

  /**
   * Resolves when the process has ended. A supervisor may already have started another.
   * @throws {FaultNotApplied} if it has not ended
   */
  async kill(name: string, { losesQuorum } = { losesQuorum: false }): Promise<void> {
    if (!losesQuorum) this.#requireQuorumWithout([name]);
    const { access, target, recoveryMs } = this.source;
    const member = this.#member(name);
    const idBefore = await access.identify?.(target, member.endpoint);
    const hasEnded = async (): Promise<boolean> =>
      !(await this.answers(name)) ||
      (idBefore !== undefined &&
        ((await access.identify?.(target, member.endpoint)) ?? idBefore) !== idBefore);
    if (!(await this.#takeDown('kill', member, hasEnded, recoveryMs)))
      throw notApplied(
        `${name} still answers ${formatDuration(recoveryMs)} after its "kill" command`,
      );
    this.#countKills(1);
  }

  /**
   * @param areCutOff whether their peers miss them, because they may still be reachable from here
   * @throws {FaultNotApplied} if a command failed
   * @returns whether the effect was seen on all of them
   */
  async freeze(names: readonly string[], areCutOff?: () => Promise<boolean>): Promise<boolean> {
    this.#requireQuorumWithout(names);
    const withinMs = Math.min(frozenWithinMs, this.source.recoveryMs);
    const freezing = names.map((name) => {
      const isSilent = async (): Promise<boolean> =>
        !(await this.answers(name, silenceMs)) || (await areCutOff?.()) === true;
      return this.#takeDown('freeze', this.#member(name), isSilent, withinMs);
    });
    await Promise.allSettled(freezing);
    return (await Promise.all(freezing)).every(Boolean);
  }

  /**
   * Starts or thaws those of the servers that are down, all at once, and waits until they answer.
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
    const { access, target, recoveryMs } = this.source;
    const member = this.#member(name);
    const what = `"promote" command for server ${name}`;
    const id = await access.identify?.(target, member.endpoint);
    const hasMoved = async (): Promise<boolean> =>
      id !== undefined && id === (await access.identify?.(target, target.endpoints[0]));
    this.#requireSafe();
    if (
      !(await this.#journaled(what, undefined, () =>
        watchEffect(what, this.source.act('promote', member), hasMoved, recoveryMs),
      ))
    )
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
    const health = this.#lastHealth;
    if (health === undefined) return undefined;
    const { members } = this.source;
    const healthy = members.filter(
      ({ name }) => !health.problems.some(({ subject }) => subject === name),
    );
    return {
      servers: members.length + this.#hiddenReplicas,
      healthy: healthy.length + (health.hiddenReplicas ?? 0),
      problems: problemTexts(health),
      kills: this.#kills,
      mostKilledAtOnce: this.#mostKilledAtOnce,
    };
  }

  async #readHealth(lock: string | undefined): Promise<ClusterHealth> {
    const { access, target, members } = this.source;
    const health = await access.health(target, members, lock);
    const missing = this.#hiddenReplicas - (health.hiddenReplicas ?? 0);
    const problems = [...health.problems];
    if (missing > 0)
      problems.push({ subject: 'the primary', text: `has lost ${amount(missing, 'replica')}` });
    if (problems.length > 0) await this.#followPromoted();
    else {
      this.#promoted = undefined;
      this.#hiddenReplicas = health.hiddenReplicas ?? 0;
      this.#voters = valueOf(health.voters) ?? this.#voters;
    }
    return (this.#lastHealth = { ...health, problems });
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

  #requireQuorumWithout(names: readonly string[]): void {
    const loss = quorumLoss(this.#voters, [...this.#outages.keys(), ...names]);
    if (loss !== undefined) throw notApplied(loss, 'add a voting member, or use lose-quorum');
  }

  async #takeDown(
    action: 'kill' | 'freeze',
    member: Member,
    isDown: () => Promise<boolean>,
    withinMs: number,
  ): Promise<boolean> {
    const { name } = member;
    const { source } = this;
    this.#requireSafe();
    if (this.#outages.has(name)) throw notApplied(`${name} is already down`);
    if (this.#outages.size >= (source.mostDown ?? Infinity))
      throw notApplied(`without ${name}, more servers would be down than the plan allows`);
    const what = `"${action}" command for server ${name}`;
    const undo = this.#planUndo(action, member);
    const injection = this.#journaled(what, member, async () => {
      const hasEffect = async (): Promise<boolean> =>
        (await isDown()) || (await this.#silentOthers()).length > 0;
      try {
        return await watchEffect(what, source.act(action, member), hasEffect, withinMs);
      } finally {
        await this.#requireOthersUp(action, what);
      }
    });
    this.#outages.set(name, { ...undo, injection });
    return injection;
  }

  #planUndo(action: 'kill' | 'freeze', member: Member): Omit<Outage, 'injection'> {
    const [undo, state] =
      action === 'kill' ? (['start', 'killed'] as const) : (['thaw', 'frozen'] as const);
    const entry = this.source.undoOf?.(undo, member);
    const journalId = entry && this.#owner?.journal.will(`server ${member.name} ${state}`, entry);
    return { member, undo, journalId };
  }

  /** A user's command can hit the wrong server, or several. They are brought back with the rest. */
  async #requireOthersUp(action: 'kill' | 'freeze', what: string): Promise<void> {
    const silent = await this.#silentOthers();
    if (silent.length === 0) return;
    const injection = Promise.resolve();
    for (const member of silent)
      this.#outages.set(member.name, { ...this.#planUndo(action, member), injection });
    if (action === 'kill') this.#countKills(silent.length);
    const names = silent.map(({ name }) => name).join(', ');
    this.#failure ??= `${names} stopped answering after the ${what}: check which server that command acts on`;
    throw notApplied(this.#failure);
  }

  /** The servers that should answer, but do not. An election can drop a single probe. */
  async #silentOthers(): Promise<readonly Member[]> {
    const { lab, members, recoveryMs } = this.source;
    const isExpected = ({ name }: Member): boolean => !lab && !this.#outages.has(name);
    const others = members.filter(isExpected);
    const withinMs = Math.min(recoveryMs, effectAfterFailureMs);
    const areUp = await Promise.all(
      others.map(({ name }) =>
        untilTrue(() => this.answers(name), withinMs, undefined, probeIntervalMs),
      ),
    );
    return others.filter((member, at) => areUp[at] === false && isExpected(member));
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
        : source.act(undo, member));
      await requireAnswer(member, this.#probe, undo, failure, source.recoveryMs);
    } catch (error) {
      this.#failure ??= errorMessage(error);
      outage.recovery = undefined;
      throw error;
    }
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
