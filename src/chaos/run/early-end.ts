/**
 * What ends a run before its last step, and stops its steps at once: Ctrl-C, its deadline, or the end of
 * the permission to act on the servers.
 */
import { formatDuration } from '../../domain/duration.ts';
import type { RunOutcome } from '../../domain/run/run-report.ts';

/** How to report what did not finish. */
export interface ReportedEnd {
  readonly outcome: RunOutcome;
  readonly problem: string;
}

export const interrupted: ReportedEnd = { outcome: 'interrupted', problem: 'interrupted' };

export class EarlyEnd {
  readonly #abort = new AbortController();
  readonly #user: AbortSignal;
  readonly #deadlineMs: number | undefined;
  readonly #timer: NodeJS.Timeout | undefined;
  #permission: NodeJS.Timeout | undefined;
  readonly #onUser = (): void => {
    this.#abort.abort(this.#user.reason);
  };

  /** @param deadlineMs from now; undefined: none */
  constructor(user: AbortSignal, deadlineMs: number | undefined) {
    this.#user = user;
    this.#deadlineMs = deadlineMs;
    user.addEventListener('abort', this.#onUser, { once: true });
    if (user.aborted) this.#onUser();
    if (deadlineMs !== undefined) {
      this.#timer = setTimeout(() => {
        this.#abort.abort('deadline');
      }, deadlineMs);
    }
  }

  /** What is left of the permission, asked anew: it may have been taken back. */
  permitFor(ms: number): void {
    clearTimeout(this.#permission);
    const end = (): void => {
      this.#abort.abort('permission');
    };
    if (ms > 0) this.#permission = setTimeout(end, ms);
    else end();
  }

  get signal(): AbortSignal {
    return this.#abort.signal;
  }

  /** Undefined while nothing has ended the run. */
  get result(): ReportedEnd | undefined {
    if (!this.signal.aborted) return undefined;
    if (this.signal.reason === 'permission') {
      const problem = 'not finished: the permission to inject server faults expired or was revoked';
      return { outcome: 'inconclusive', problem };
    }
    if (this.signal.reason !== 'deadline') return interrupted;
    const after = formatDuration(this.#deadlineMs ?? 0);
    return {
      outcome: 'inconclusive',
      problem: `not finished: the run's deadline of ${after} passed`,
    };
  }

  close(): void {
    clearTimeout(this.#timer);
    clearTimeout(this.#permission);
    this.#user.removeEventListener('abort', this.#onUser);
  }
}
