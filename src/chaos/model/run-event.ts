/** What happened to the lock and the workers in one execution of `run`. Reports show it among the statements. */

export interface RunEvent {
  readonly kind:
    | 'acquire'
    | 'release'
    | 'expire'
    | 'pause'
    | 'resume'
    | 'fault'
    | 'request'
    | 'note';
  /** Absent for a server fault, and for the state of the lock service. */
  readonly worker?: string | undefined;
  /** A phrase that follows the worker's name, such as `released wallet/1`. */
  readonly text: string;
  /** What the text is about: the lock of a grant, the operation of another request to the lock, or a request that began. */
  readonly subject?: string | undefined;
  /** The token of a grant. */
  readonly fence?: string | undefined;
  /** Where a request went. */
  readonly channel?: 'lock' | 'resource' | undefined;
  /** The answer to a request, unless it is a plain success. */
  readonly reply?: string | undefined;
  readonly outcome?: 'ok' | 'fail' | 'unknown' | undefined;
  /** What proves a fault or an expiry. */
  readonly evidence?: string | undefined;
  /** Its request is in the witness of a violation. */
  readonly conflict?: true | undefined;
  /** Absent if the event was simulated by the order of the statements. */
  readonly atMs?: number | undefined;
  /** The number of the user's statements and commits that came before it. */
  readonly position: number;
}
