/** The few nodes of a log that are read: some parents and their children. */
import { bytesToText, stringToText, type Text } from '../../../base/domain/text.ts';
import { textToBuffer } from '../../../base/platform/text-buffer.ts';
import { parentOf } from '../backend/records.ts';

export class WatchedPaths {
  readonly #parents: ReadonlySet<string>;
  readonly #prefixes: readonly Buffer[];

  constructor(parents: readonly Text[]) {
    this.#parents = new Set(parents);
    this.#prefixes = parents
      .filter((path) => !parents.some((other) => other !== path && path.startsWith(other)))
      .map(textToBuffer);
  }

  /** The path that `bytes` has at `start`, if it is watched. */
  pathAt(bytes: Buffer, start: number, length: number): Text | undefined {
    if (!this.#hasPrefix(bytes, start, length)) return undefined;
    const path = bytesToText(bytes.subarray(start, start + length));
    return this.#parents.has(path) || this.#parents.has(parentOf(path) ?? '') ? path : undefined;
  }

  #hasPrefix(bytes: Buffer, start: number, length: number): boolean {
    for (const prefix of this.#prefixes) {
      if (prefix.length > length) continue;
      // Paths share their beginnings.
      let at = prefix.length - 1;
      while (at >= 0 && prefix[at] === bytes[start + at]) at -= 1;
      if (at < 0) return true;
    }
    return false;
  }
}

/** Node data is only a hint. */
const maxDataBytes = 1024;

export const noData = stringToText('');

export function dataText(data: Buffer): Text {
  return bytesToText(data.subarray(0, maxDataBytes));
}
