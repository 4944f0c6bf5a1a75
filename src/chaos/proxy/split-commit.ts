/** Separates a write that is sent outside a transaction from its commit, so that a valve can hold that commit. */

/**
 * The proxy sends `execute`, and later `commit`, in place of the request. The client receives nothing
 * before the commit, and then the response that the request itself would have had.
 */
export interface SplitCommit {
  readonly execute: Buffer;
  /** Resolves when the server has executed the write, or has refused it. */
  readonly executed: Promise<unknown>;
  readonly commit: Buffer;
  /** Takes a message of the server. @returns the whole response, once the server has answered `commit` */
  take(message: Buffer): readonly Buffer[] | undefined;
}

/** Gives the messages of a server to a split commit, until that has its response. */
export class SplitCommitFilter {
  #split: SplitCommit | undefined;

  begin(split: SplitCommit): SplitCommit {
    this.#split = split;
    return split;
  }

  /** @returns the messages to decode in place of this one */
  pass(message: Buffer): readonly Buffer[] {
    if (this.#split === undefined) return [message];
    const response = this.#split.take(message);
    if (response !== undefined) this.#split = undefined;
    return response ?? [];
  }
}
