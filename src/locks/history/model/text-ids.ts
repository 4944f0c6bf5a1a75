/** Interns strings as numeric IDs, because a large history repeats a few names many times. */

/**
 * Encodes an integer string, such as a typical operation ID, as a negative ID without interning it.
 * A field must use this encoding consistently.
 */
export function idOfNumber(number: number): number {
  return -1 - number;
}

/** The inverse of `idOfNumber`. */
export function countedBy(id: number): number {
  return -1 - id;
}

export class TextIds {
  /** ID 0 means no string. */
  readonly #texts: (string | undefined)[] = [undefined];
  readonly #ids = new Map<string, number>();

  /** The next free ID. */
  get size(): number {
    return this.#texts.length;
  }

  /** The text of an id; undefined for 0. */
  text(id: number): string | undefined {
    return id < 0 ? String(countedBy(id)) : this.#texts[id];
  }

  idOf(text: string): number {
    const known = this.#ids.get(text);
    if (known !== undefined) return known;
    const id = this.#texts.push(text) - 1;
    this.#ids.set(text, id);
    return id;
  }
}
