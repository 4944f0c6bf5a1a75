/** Undoes the setup of an execution in reverse order. Failures are reported, not thrown. */
import { errorMessage } from '../../base/domain/errors.ts';
import type { Undo, UndoJournal } from './undo-journal.ts';

export class Undoing {
  readonly #journal: UndoJournal;
  readonly #stack: { readonly what: string; readonly undo: () => Promise<void> }[] = [];

  constructor(journal: UndoJournal) {
    this.#journal = journal;
  }

  /** Registers a cleanup without a journal entry, for state that ends with this process. */
  push(what: string, undo: () => Promise<void>): void {
    this.#stack.push({ what, undo });
  }

  /** Records an action in the journal before it runs, and marks it done after the undo. */
  announce(what: string, entry: Undo, undo: () => Promise<void>): number {
    const id = this.#journal.will(what, entry);
    this.push(what, async () => {
      await undo();
      this.#journal.done(id);
    });
    return id;
  }

  /** Like `announce`, for a change to a server, which can outlast a reboot of this machine. */
  async announceDurably(what: string, entry: Undo, undo: () => Promise<void>): Promise<void> {
    await this.#journal.flush(this.announce(what, entry, undo));
  }

  /** Undoes what `work` sets up as soon as it ends. `run` reports any failure to do so. */
  async scoped<T>(what: string, work: (undoing: Undoing) => Promise<T>): Promise<T> {
    const inner = new Undoing(this.#journal);
    try {
      return await work(inner);
    } finally {
      for (const failure of await inner.run())
        this.push(what, () => Promise.reject(new Error(failure)));
    }
  }

  /** Undoes everything, latest first. @returns what failed, with the reason */
  async run(): Promise<readonly string[]> {
    const failures: string[] = [];
    for (let entry = this.#stack.pop(); entry !== undefined; entry = this.#stack.pop()) {
      try {
        await entry.undo();
      } catch (error) {
        failures.push(`${entry.what}: ${errorMessage(error)}`);
      }
    }
    return failures;
  }
}
