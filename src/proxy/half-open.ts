/** Connections of a proxy whose server's side is ended while the worker's stays open. */
interface Halvable {
  /** @returns whether there was a server's side to end */
  halve(): boolean;
  readonly isHalf: boolean;
  destroy(): void;
}

export class Halves {
  readonly #connections: ReadonlySet<Halvable>;
  #closed = 0;

  /** @param connections those that are open, whenever it is asked */
  constructor(connections: ReadonlySet<Halvable>) {
    this.#connections = connections;
  }

  /** @returns how many */
  make(): number {
    return [...this.#connections].filter((one) => one.halve()).length;
  }

  count(): { readonly open: number; readonly closed: number } {
    return { open: this.#open().length, closed: this.#closed };
  }

  close(): void {
    for (const half of this.#open()) {
      half.destroy();
      this.#closed += 1;
    }
  }

  #open(): readonly Halvable[] {
    return [...this.#connections].filter(({ isHalf }) => isHalf);
  }
}
