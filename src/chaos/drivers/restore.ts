/**
 * The one way back. The end of a fault, a signal, the deadline, the watchdog and `heal` all restore a
 * cluster here. It acts on what it observes: the caller only says where to look.
 */
import { setTimeout as delay } from 'node:timers/promises';
import {
  errorMessage,
  expectedError,
  FencepostError,
  UndoFailed,
} from '../../base/domain/errors.ts';
import { groupBy } from '../../base/domain/group-by.ts';
import { isInjection, recoveryOf, type RecoveryAction } from '../fault-table/server-command.ts';
import { displayEndpoint } from '../../base/domain/target.ts';
import type { HealthProblem, Member, Repair, Replication } from '../protocol/cluster-access.ts';
import { awaitLateEffect, lateProblem, lateStep, type LateCommand } from './late-commands.ts';
import { Repairer, type RepairSource } from './repairer.ts';
import { canPromote, healthIntervalMs, type CommandFailure } from './server-source.ts';
import { isAnswering, isThawed, requireBack } from './server-state.ts';
import { dataLoss } from './witness.ts';

/** A server on which a fault may be acting. */
export interface Suspect {
  readonly member: Member;
  readonly undo: RecoveryAction;
  /** No run is known to have injected this fault. */
  readonly isGuess?: boolean;
  /** For a guessed `start`: why the server may be down on purpose. Undefined if a run has stopped it. */
  whyNotOurs?(): Promise<string | undefined>;
  /** It was killed as a primary that reported a log on disk, and the plan said that all data can be lost. */
  readonly restartsFromLog?: boolean | undefined;
  /** The server belongs to a lab or a copy, whose faults may lose all its data on purpose. */
  readonly isDisposable?: boolean;
  /** The command that injects the fault. An undo that overtook it would do nothing. */
  readonly injection?: Promise<unknown>;
  /** Called once the server is seen to be back. */
  onBack?(): void;
  onFailure?(error: FencepostError): void;
}

export interface WholeCheck {
  readProblems(): Promise<readonly HealthProblem[]>;
  /** Whether the data from before the fault is there. @throws {FencepostError} if that is unknown */
  isDataKept(): Promise<boolean>;
}

export interface RestoreRequest {
  readonly suspects: readonly Suspect[];
  /** The commands that timed out, and whose effect has not been seen. */
  readonly lateCommands?: () => readonly LateCommand[];
  /**
   * Takes the run marker. Without it, another run may be active, so only steps that can lose nothing are taken.
   * @returns whether it is held @throws {TargetError} `target-in-use`
   */
  readonly takeMarker: () => Promise<boolean>;
  /** Absent at the end of one fault, because another may still be active. */
  readonly whole?: WholeCheck | undefined;
  readonly onCommand?: (action: RecoveryAction, member: Member, failure: CommandFailure) => void;
  readonly onRepair?: (repair: Repair) => void;
  readonly onNote?: ((note: string) => void) | undefined;
  /** Ends the waiting. A run has none, because it must not leave a server down. */
  readonly signal?: AbortSignal | undefined;
}

export interface RestoreResult {
  /** One for each suspect that is not back. */
  readonly failures: readonly FencepostError[];
  /** What keeps the cluster from being whole, if that was asked. */
  readonly problems: readonly HealthProblem[];
  /** What an operator can do without losing data, in order. */
  readonly safeSteps: readonly string[];
}

/** After every failover, the replicas need a moment to follow the new primary. */
const quietWaitMs = 2000;

/** @throws {TargetError} `target-in-use` */
export async function restoreCluster(
  source: RepairSource,
  request: RestoreRequest,
): Promise<RestoreResult> {
  await request.takeMarker();
  const restorer = new Restorer(source, request);
  // All servers at once, because an etcd member answers only when it has a quorum.
  const byServer = [...groupBy(request.suspects, ({ member }) => member.name).values()];
  const failures = (await Promise.all(byServer.map((own) => restorer.bringBack(own)))).flat();
  if (request.whole) failures.push(...(await restorer.awaitOtherCommands()));
  const problems = request.whole ? await restorer.settle(request.whole, failures.length === 0) : [];
  const isRestored = failures.length + problems.length === 0;
  return { failures, problems, safeSteps: isRestored ? [] : await restorer.safeSteps() };
}

/** A frozen server cannot show whether it needs a start. */
function startsLast(a: Suspect, b: Suspect): number {
  return Number(a.undo === 'start') - Number(b.undo === 'start');
}

/** Some hazards do not apply if enough is known about the server from before its fault. */
function hazardOfStart(suspect: Suspect, seen: Replication): string | undefined {
  const hazard = seen.startHazards.get(suspect.member.name);
  if (hazard !== undefined || suspect.restartsFromLog === true || suspect.isDisposable === true)
    return hazard;
  return seen.diskHazard ?? (suspect.isGuess === true ? seen.unlistedHazard : undefined);
}

const startByHand =
  'If no running replica has the data, start the server whose files have the latest data, as the primary';

class Restorer {
  readonly #source: RepairSource;
  readonly #request: RestoreRequest;
  readonly #repairer: Repairer;
  readonly #leftDown: string[] = [];

  constructor(source: RepairSource, request: RestoreRequest) {
    this.#source = source;
    this.#request = request;
    this.#repairer = new Repairer(source, request.onRepair);
  }

  /** @param suspects those of one server */
  async bringBack(suspects: readonly Suspect[]): Promise<readonly FencepostError[]> {
    const failures: FencepostError[] = [];
    const mayBeDead = suspects.some(({ undo }) => undo === 'start');
    for (const suspect of suspects.toSorted(startsLast)) {
      await Promise.allSettled([suspect.injection]);
      try {
        await this.#awaitLateInjection(suspect, failures.length === 0);
        if (suspect.undo === 'start') await this.#start(suspect);
        else await this.#undo(suspect, mayBeDead);
        suspect.onBack?.();
      } catch (cause) {
        const error = this.#asFailure(cause, suspect);
        failures.push(error);
        suspect.onFailure?.(error);
      }
    }
    return failures;
  }

  /** For the commands that no undo waits for, such as `promote`. @returns a failure for each that may still take effect */
  async awaitOtherCommands(): Promise<readonly FencepostError[]> {
    const failures: FencepostError[] = [];
    const isAwaited = (command: LateCommand): boolean =>
      this.#request.suspects.some((suspect) => isUndoneBy(command, suspect));
    for (const command of this.#lateCommands().filter((one) => !isAwaited(one)))
      if (!(await awaitLateEffect(this.#source, command))) failures.push(stillRunning(command));
    return failures;
  }

  /** Waits until the cluster is whole and has its data. @param hasHope every server is back */
  async settle(whole: WholeCheck, hasHope: boolean): Promise<readonly HealthProblem[]> {
    const sinceMs = performance.now();
    for (;;) {
      const found = await whole.readProblems();
      const problems = found.length > 0 ? found : await dataProblems(whole);
      const isFinal = problems.length === 0 || problems.includes(dataLoss);
      if (isFinal || !hasHope || this.#isOverdue(sinceMs)) return problems;
      await this.#repair(await this.#observe());
    }
  }

  async safeSteps(): Promise<readonly string[]> {
    const { repairs, diskHazard, unlistedHazard } = await this.#repairer.observe();
    const needsStart = repairs.length === 0 && (diskHazard ?? unlistedHazard) !== undefined;
    return [
      ...this.#lateCommands().map(lateStep),
      ...this.#leftDown.map(
        (name) =>
          `Do not start ${name} while a replica follows it, and do not restart a replica before it has saved its data`,
      ),
      ...new Set(repairs.map((repair) => this.#repairer.byHand(repair))),
      ...(needsStart ? [startByHand] : []),
    ];
  }

  #lateCommands(): readonly LateCommand[] {
    return this.#request.lateCommands?.() ?? [];
  }

  /** @param isObservable no other fault keeps the server silent */
  async #awaitLateInjection(suspect: Suspect, isObservable: boolean): Promise<void> {
    const command = this.#lateCommands().find((one) => isUndoneBy(one, suspect));
    if (command === undefined) return;
    if (!isObservable || !(await awaitLateEffect(this.#source, command)))
      throw stillRunning(command);
  }

  /** No failure at one server may cut short the work on the others. */
  #asFailure(cause: unknown, { member }: Suspect): UndoFailed {
    if (cause instanceof UndoFailed) return cause;
    const isInUse = cause instanceof FencepostError && cause.code === 'target-in-use';
    if (isInUse || this.#request.signal?.aborted === true) throw cause;
    const message = `server ${member.name} was not brought back: ${errorMessage(cause)}`;
    return new UndoFailed(message, { code: 'server-not-back', cause });
  }

  async #undo({ member, undo, isGuess = false }: Suspect, mayBeDead = false): Promise<void> {
    const failure = await this.#source.act(undo, member);
    this.#request.onCommand?.(undo, member, failure);
    // A thaw that was a guess cannot bring back a server that is dead.
    if (isGuess && undo !== 'start') return;
    // A killed server does not answer after its thaw, and the command may fail for lack of a process.
    if (undo === 'thaw' && mayBeDead && (await isThawed(member, failure))) return;
    await requireBack(this.#source, member, undo, failure);
  }

  async #start(suspect: Suspect): Promise<void> {
    const { member, isGuess } = suspect;
    const sinceMs = performance.now();
    let isAnnounced = false;
    for (;;) {
      // The order matters: a server that answers by now may have been silent when it was observed.
      const seen = await this.#observe();
      const hazard = hazardOfStart(suspect, seen);
      const obstacle = hazard ?? (await suspect.whyNotOurs?.());
      const isOptional = isGuess === true || obstacle !== undefined;
      if (isOptional && (await isAnswering(this.#source, member))) return;
      if (obstacle === undefined || this.#mustTrustDisk(suspect, seen)) return this.#undo(suspect);
      isAnnounced ||= this.#announceWait(member, obstacle, sinceMs);
      // A repair that was first seen just now extends the limit.
      await this.#repair(seen);
      if (this.#isOverdue(sinceMs)) throw this.#leaveDown(member, obstacle, hazard !== undefined);
    }
  }

  /** @returns whether the wait has been long enough for a note */
  #announceWait({ name }: Member, reason: string, sinceMs: number): boolean {
    if (performance.now() - sinceMs <= quietWaitMs) return false;
    this.#request.onNote?.(`${name} stays down for now: ${reason}`);
    return true;
  }

  /** Nothing can replace this primary, so its own log is the only way back. */
  #mustTrustDisk({ restartsFromLog }: Suspect, { repairs }: Replication): boolean {
    const hasFixedPrimary = !canPromote(this.#source);
    return (
      restartsFromLog === true && hasFixedPrimary && repairs.some(({ kind }) => kind === 'promote')
    );
  }

  /** The marker comes first, because taking it can outlast an observation. */
  async #observe(): Promise<Replication & { readonly hasMarker: boolean }> {
    const hasMarker = await this.#request.takeMarker();
    return { ...(await this.#repairer.observe()), hasMarker };
  }

  async #repair(seen: { repairs: readonly Repair[]; hasMarker: boolean }): Promise<void> {
    const { whole, signal } = this.#request;
    const wanted = seen.repairs.filter(({ kind }) => whole !== undefined || kind !== 'close-slot');
    if (seen.hasMarker) await this.#repairer.advance(wanted);
    await delay(healthIntervalMs, undefined, { signal });
  }

  #isOverdue(sinceMs: number): boolean {
    const limitMs = Math.max(sinceMs, this.#repairer.lastDueMs) + this.#source.recoveryMs;
    return performance.now() >= limitMs;
  }

  #leaveDown({ name, endpoint }: Member, reason: string, risksData: boolean): UndoFailed {
    if (risksData) this.#leftDown.push(name);
    return new UndoFailed(
      `server ${name} at ${displayEndpoint(endpoint)} was left down: ${reason}`,
      { code: 'server-not-back', hint: 'take the safe steps, then run: fencepost heal' },
    );
  }
}

function isUndoneBy({ action, member }: LateCommand, suspect: Suspect): boolean {
  return (
    member?.name === suspect.member.name &&
    isInjection(action) &&
    recoveryOf(action) === suspect.undo
  );
}

function stillRunning(command: LateCommand): UndoFailed {
  const { subject, text } = lateProblem(command);
  return new UndoFailed(`${subject} ${text}`, {
    code: 'server-not-back',
    hint: 'take the safe steps, then run: fencepost heal',
  });
}

async function dataProblems(whole: WholeCheck): Promise<readonly HealthProblem[]> {
  const isKept = await whole.isDataKept().catch(expectedError);
  if (isKept instanceof FencepostError)
    return [{ subject: 'data', text: `was not checked: ${isKept.message}` }];
  return isKept ? [] : [dataLoss];
}
