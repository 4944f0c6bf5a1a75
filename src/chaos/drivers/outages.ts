/** The servers that a run has taken down, each with its entry in the journal. */
import {
  recoveryOf,
  stateBefore,
  type Injection,
  type RecoveryAction,
} from '../fault-table/server-command.ts';
import type { Member } from '../protocol/cluster-access.ts';
import type { UndoJournal } from '../recovery/undo-journal.ts';
import type { ServerSource } from './server-source.ts';

export type DriverJournal = Pick<UndoJournal, 'will' | 'did' | 'flush' | 'done' | 'failure'>;

/** A server that is down, or is being taken down. */
export interface Outage {
  readonly member: Member;
  readonly undo: RecoveryAction;
  readonly restartsFromLog: boolean;
  /** When its command began, by `performance.now()`. */
  readonly sinceMs: number;
  readonly journalId: number | undefined;
  /** The freeze during which the server was killed, until it is seen to be over. */
  freeze?: Outage | undefined;
  /** An undo before this has settled would do nothing, and the server would go down after it. */
  injection: Promise<unknown>;
  /** The attempt to bring it back that is in progress. It gives the reason if it fails. */
  recovery?: Promise<Error | undefined> | undefined;
}

export class Outages {
  readonly #source: ServerSource;
  readonly #journal: DriverJournal | undefined;
  readonly #byName = new Map<string, Outage>();
  #longestEndedMs = 0;

  constructor(source: ServerSource, journal: DriverJournal | undefined) {
    this.#source = source;
    this.#journal = journal;
  }

  get all(): readonly Outage[] {
    return [...this.#byName.values()];
  }

  /** Counts those that have not ended, too. */
  get longestMs(): number {
    const ongoingMs = this.all.map(({ sinceMs }) => performance.now() - sinceMs);
    return Math.max(this.#longestEndedMs, ...ongoingMs);
  }

  /** Of the servers that are frozen now. 0 if none is. */
  get longestFrozenMs(): number {
    return Math.max(0, ...this.awaiting('thaw').map(({ sinceMs }) => performance.now() - sinceMs));
  }

  has(name: string): boolean {
    return this.#byName.has(name);
  }

  awaiting(action: RecoveryAction): readonly Outage[] {
    return this.all.filter(({ undo }) => undo === action);
  }

  /** Call it before the command runs, or once a server has gone down unasked. Never throws. */
  begin(action: Injection, member: Member, restartsFromLog = false): Outage {
    const undo = recoveryOf(action);
    const entry = this.#source.undoOf?.(undo, member, restartsFromLog);
    const what = `server ${member.name} ${stateBefore(undo)}`;
    const freeze = this.#byName.get(member.name);
    const outage = {
      member,
      undo,
      restartsFromLog,
      freeze,
      sinceMs: freeze?.sinceMs ?? performance.now(),
      journalId: entry && this.#journal?.did(what, entry),
      injection: Promise.resolve(),
    };
    this.#byName.set(member.name, outage);
    return outage;
  }

  endFreeze(outage: Outage): void {
    if (outage.freeze?.journalId !== undefined) this.#journal?.done(outage.freeze.journalId);
    outage.freeze = undefined;
  }

  /** Call it once the server is seen to be back. */
  end(outage: Outage): void {
    const { member, sinceMs, journalId } = outage;
    this.endFreeze(outage);
    this.#longestEndedMs = Math.max(this.#longestEndedMs, performance.now() - sinceMs);
    this.#byName.delete(member.name);
    if (journalId !== undefined) this.#journal?.done(journalId);
  }
}
