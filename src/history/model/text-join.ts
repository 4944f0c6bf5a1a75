/** Puts the texts that several threads have read together, each text under one id. */
import { viewOf } from '../format/same-bytes.ts';
import { sharedInts } from './shared-numbers.ts';
import { TextIds, type PackedTexts } from './text-ids.ts';

export interface JoinedTexts {
  readonly texts: PackedTexts;
  /** By part: the new ids of its texts. Those of the first part stay as they are. */
  readonly renamed: readonly (Int32Array | undefined)[];
}

/**
 * All texts, part after part, in memory that threads share. What an earlier part has as well keeps the
 * id it has there; its bytes stay, and nobody asks for them.
 */
export function joinTexts(parts: readonly PackedTexts[]): JoinedTexts {
  const textCount = parts.reduce((sum, { size }) => sum + size - 1, 1);
  const byteCount = parts.reduce((sum, { bytes }) => sum + bytes.length, 0);
  const texts = {
    ...{ size: textCount, bytes: new Uint8Array(new SharedArrayBuffer(byteCount)) },
    ...{ starts: sharedInts(textCount + 1), hashes: sharedInts(textCount) },
    ...{ slots: new Int32Array(1), tags: new Uint8Array(1), odd: new Map<string, number>() },
  };
  const earlier: Earlier[] = [];
  let [firstId, firstByte] = [0, 0];
  for (const part of parts) {
    const names = earlier.length === 0 ? undefined : namesOf(part, firstId, earlier);
    for (const [text, id] of part.odd) {
      const name = texts.odd.get(text) ?? firstId + id;
      texts.odd.set(text, name);
      if (names !== undefined) names[id] = name;
    }
    texts.bytes.set(part.bytes, firstByte);
    texts.hashes.set(part.hashes.subarray(1), firstId + 1);
    for (let id = 1; id <= part.size; id += 1) {
      texts.starts[firstId + id] = (part.starts[id] ?? 0) + firstByte;
    }
    earlier.push({ texts: TextIds.unpack(part), names });
    firstId += part.size - 1;
    firstByte += part.bytes.length;
  }
  return { texts, renamed: earlier.map(({ names }) => names) };
}

interface Earlier {
  readonly texts: TextIds;
  readonly names: Int32Array | undefined;
}

function namesOf(part: PackedTexts, firstId: number, earlier: readonly Earlier[]): Int32Array {
  const { size, starts, hashes } = part;
  const bytes = viewOf(part.bytes);
  const names = new Int32Array(size);
  for (let id = 1; id < size; id += 1) names[id] = firstId + id;
  // From the last to the first: the earliest part that has a text decides.
  for (const { texts, names: itsNames } of earlier.toReversed()) {
    for (let id = 1; id < size; id += 1) {
      const found = texts.find(bytes, starts[id] ?? 0, starts[id + 1] ?? 0, hashes[id] ?? 0);
      if (found >= 0) names[id] = itsNames?.[found] ?? found;
    }
  }
  return names;
}
