/**
 * A command that timed out has an unknown outcome: ending its local process does not stop what it
 * has begun on another host. It counts as running until its effect is seen.
 */
import { FaultNotApplied } from '../../base/domain/errors.ts';
import { untilTrue } from '../../base/platform/until-true.ts';
import { taggedProcesses } from '../../base/platform/processes/tagged-processes.ts';
import { isInjection } from '../fault-table/server-command.ts';
import type { HealthProblem } from '../protocol/cluster-access.ts';
import type { Undo } from '../recovery/undo-journal.ts';
import {
  commandText,
  hasTakenEffect,
  type ClusterReach,
  type ClusterCommand,
} from './command-effect.ts';
import type { DriverJournal } from './outages.ts';
import { commandLimitMs, commandTag } from './server-command.ts';
import { healthIntervalMs, type ServerSource } from './server-source.ts';

export interface LateCommand extends ClusterCommand {
  /** The wall clock time until which its effect is awaited. */
  readonly awaitedUntilMs: number;
  /** Present if its run died, and nothing has ended its processes. It is then also over once they exit. */
  readonly tag?: string | undefined;
  onSeen(): void;
}

export function lateProblem(command: ClusterCommand): HealthProblem {
  return { subject: `the ${commandText(command)}`, text: 'timed out, and may still take effect' };
}

export function lateStep(command: ClusterCommand): string {
  return `Wait until the ${commandText(command)} has taken effect. Or make sure that it runs on no host, and drop the entry that fencepost heal lists for it`;
}

/** @returns whether the effect was seen in time */
export async function awaitLateEffect(reach: ClusterReach, command: LateCommand): Promise<boolean> {
  // Clamp the wait, because the wall clock may have changed.
  const leftMs = Math.min(command.awaitedUntilMs - Date.now(), reach.recoveryMs);
  const { tag } = command;
  const isSeen = async (): Promise<boolean> =>
    (await hasTakenEffect(reach, command)) || (tag !== undefined && !taggedProcesses(tag)?.length);
  if (!(await untilTrue(isSeen, leftMs, undefined, healthIntervalMs))) return false;
  command.onSeen();
  return true;
}

/** Journals the commands of a run that may change a cluster after this process has stopped waiting. */
export class CommandLog {
  /** The kills that took effect after their time limit. */
  lateKills = 0;
  readonly #source: ServerSource;
  readonly #journal: DriverJournal | undefined;
  readonly #late = new Set<LateCommand>();

  constructor(source: ServerSource, journal: DriverJournal | undefined) {
    this.#source = source;
    this.#journal = journal;
  }

  get late(): readonly LateCommand[] {
    return [...this.#late];
  }

  /** A command can outlive this process. The journal entry makes the watchdog wait for it. */
  async track<T>(command: ClusterCommand, work: () => Promise<T>): Promise<T> {
    const journal = this.#journal;
    const id = journal?.will(commandText(command), this.#entryWhileRunning(command));
    try {
      if (id !== undefined) await journal?.flush(id);
      return await work();
    } catch (error) {
      if (error instanceof FaultNotApplied && error.code === 'command-timed-out')
        this.#addLate(command);
      throw error;
    } finally {
      if (id !== undefined) journal?.done(id);
    }
  }

  #entryWhileRunning({ action, member, idBefore }: ClusterCommand): Undo {
    return {
      type: 'await-command',
      endsMs: Date.now() + commandLimitMs(this.#source.recoveryMs),
      down: isInjection(action) ? member?.endpoint : undefined,
      running: { action, server: member?.name, idBefore, tag: commandTag(action, member?.name) },
    };
  }

  #addLate(command: ClusterCommand): void {
    const { action, member, idBefore } = command;
    const awaitedUntilMs = Date.now() + this.#source.recoveryMs;
    const id = this.#journal?.did(commandText(command), {
      type: 'late-command',
      action,
      server: member?.name,
      idBefore,
      awaitedUntilMs,
    });
    const late: LateCommand = {
      ...command,
      awaitedUntilMs,
      onSeen: () => {
        this.#late.delete(late);
        if (action === 'kill') this.lateKills += 1;
        if (id !== undefined) this.#journal?.done(id);
      },
    };
    this.#late.add(late);
  }
}
