/** Keeps the most suspicious locks of a listing in bounded memory. */
import { firstWorker, ownerTurns } from './by-owner.ts';
import type { Subject } from './observe.ts';

interface Entry {
  readonly subject: Subject;
  readonly priority: number;
  readonly worker: string | undefined;
}

export class Shortlist {
  readonly #size: number;
  readonly #priorityOf: (subject: Subject) => number;
  readonly #onDrop: (subject: Subject) => void;
  #entries: Entry[] = [];
  #lowestKept = -Infinity;

  constructor(
    size: number,
    priorityOf: (subject: Subject) => number,
    onDrop: (subject: Subject) => void,
  ) {
    this.#size = size;
    this.#priorityOf = priorityOf;
    this.#onDrop = onDrop;
  }

  add(subject: Subject): void {
    const priority = this.#priorityOf(subject);
    if (priority <= this.#lowestKept) this.#onDrop(subject);
    else this.#entries.push({ subject, priority, worker: firstWorker(subject.lock) });
    if (this.#entries.length >= 2 * this.#size) this.#trim();
  }

  /** Empties the list. */
  take(): readonly Subject[] {
    this.#trim();
    return this.#entries.splice(0).map(({ subject }) => subject);
  }

  #trim(): void {
    const inTurn = ownerTurns();
    const scored = this.#entries
      .sort((a, b) => b.priority - a.priority)
      .map((entry) => ({ entry, score: inTurn(entry.worker, entry.priority) }))
      .sort((a, b) => b.score - a.score);
    this.#entries = scored.map(({ entry }) => entry);
    this.#lowestKept = scored[this.#size - 1]?.score ?? -Infinity;
    for (const { subject } of this.#entries.splice(this.#size)) this.#onDrop(subject);
  }
}
