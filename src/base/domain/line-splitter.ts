/** Splits a stream of text chunks into lines, across chunk boundaries. */

/** Buffers an incomplete line between chunks. Lines exclude the terminating `\n`. */
export class LineSplitter {
  readonly #maxLength: number;
  readonly #tooLong: (reason: string) => Error;
  #rest = '';

  /**
   * @param maxLength the maximum line length in UTF-16 code units
   * @param tooLong creates the error that `push` throws for a longer line
   */
  constructor(maxLength = 1_000_000, tooLong = (reason: string): Error => new RangeError(reason)) {
    this.#maxLength = maxLength;
    this.#tooLong = tooLong;
  }

  /**
   * @returns the lines that this chunk finished
   * @throws {Error} `tooLong`, when an unfinished line grows beyond the maximum
   */
  push(chunk: string): readonly string[] {
    // Do not rescan the buffered text, which would take quadratic time for a long line.
    const [first = '', ...others] = chunk.split('\n');
    const begun = this.#rest + first;
    const lines = others.length === 0 ? [] : [begun, ...others];
    this.#rest = lines.pop() ?? begun;
    if (this.#rest.length > this.#maxLength) {
      throw this.#tooLong(`a line is longer than ${this.#maxLength} characters`);
    }
    return lines;
  }
}
