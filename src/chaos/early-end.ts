/** Aborts a run on Ctrl-C, at its deadline, or when the permission for server faults ends. */
import { formatDuration } from '../base/domain/duration.ts';
import type { RunOutcome } from './model/run-report.ts';
import { neverAborted, timeoutSignal } from '../base/domain/waiting.ts';

/** How to report unfinished work. */
export interface ReportedEnd {
  readonly outcome: RunOutcome;
  readonly problem: string;
}

export const interrupted: ReportedEnd = { outcome: 'interrupted', problem: 'interrupted' };

export interface RunDeadline {
  readonly limitMs: number;
  readonly signal: AbortSignal;
}

/** @param limitMs relative to now; undefined for no deadline */
export function startDeadline(limitMs: number | undefined): RunDeadline {
  if (limitMs === undefined) return { limitMs: Infinity, signal: neverAborted() };
  return { limitMs, signal: timeoutSignal(limitMs) };
}

export class EarlyEnd {
  readonly #abort = new AbortController();
  readonly #user: AbortSignal;
  readonly #deadline: RunDeadline;
  #permission: NodeJS.Timeout | undefined;
  #stopped: string | undefined;
  readonly #onUser = (): void => {
    this.#abort.abort(this.#user.reason);
  };
  readonly #onDeadline = (): void => {
    this.#abort.abort('deadline');
  };

  constructor(user: AbortSignal, deadline = startDeadline(undefined)) {
    this.#user = user;
    this.#deadline = deadline;
    user.addEventListener('abort', this.#onUser, { once: true });
    if (user.aborted) this.#onUser();
    deadline.signal.addEventListener('abort', this.#onDeadline, { once: true });
    if (deadline.signal.aborted) this.#onDeadline();
  }

  /** Updates the remaining permission time, which is 0 after a revocation. */
  permitFor(ms: number): void {
    clearTimeout(this.#permission);
    const end = (): void => {
      this.#abort.abort('permission');
    };
    if (ms > 0) this.#permission = setTimeout(end, ms);
    else end();
  }

  /** Ends the run because its cluster cannot take another fault. */
  stop(why: string): void {
    if (!this.signal.aborted) this.#stopped = why;
    this.#abort.abort('stopped');
  }

  get signal(): AbortSignal {
    return this.#abort.signal;
  }

  /** Undefined unless the run was aborted. */
  get result(): ReportedEnd | undefined {
    if (!this.signal.aborted) return undefined;
    if (this.#stopped !== undefined)
      return {
        outcome: 'inconclusive',
        problem: `no further fault was injected: ${this.#stopped}`,
      };
    if (this.signal.reason === 'permission') {
      const problem =
        'not finished: the permission to inject server faults expired or was revoked, or a restarted server lost its key';
      return { outcome: 'inconclusive', problem };
    }
    if (this.signal.reason !== 'deadline') return interrupted;
    const after = formatDuration(this.#deadline.limitMs);
    return {
      outcome: 'inconclusive',
      problem: `not finished: the run's deadline of ${after} passed`,
    };
  }

  close(): void {
    this.#deadline.signal.removeEventListener('abort', this.#onDeadline);
    clearTimeout(this.#permission);
    this.#user.removeEventListener('abort', this.#onUser);
  }
}
