/** Half-open proxy connections: the server side is closed, and the worker side stays open. */
interface Halvable {
  /** @returns whether the server side was open */
  halve(): boolean;
  readonly isHalf: boolean;
  destroy(): void;
}

export class Halves {
  readonly #connections: ReadonlySet<Halvable>;
  #closed = 0;

  /** @param connections the live set of open connections */
  constructor(connections: ReadonlySet<Halvable>) {
    this.#connections = connections;
  }

  /** @returns the number of connections made half-open */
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
