/** Compares bytes four at a time: reading a history is mostly meeting the same texts again. */

export function viewOf({ buffer, byteOffset, byteLength }: Uint8Array): DataView {
  return new DataView(buffer, byteOffset, byteLength);
}

/** Whether `length` bytes are the same in both. The caller knows that they are there. */
export function sameBytes(
  known: DataView,
  knownFrom: number,
  other: DataView,
  otherFrom: number,
  length: number,
): boolean {
  if (length < 4) {
    for (let at = 0; at < length; at += 1) {
      if (known.getUint8(knownFrom + at) !== other.getUint8(otherFrom + at)) return false;
    }
    return true;
  }
  // The last four may have been examined in part.
  const last = length - 4;
  for (let at = 0; at < last; at += 4) {
    if (known.getInt32(knownFrom + at, true) !== other.getInt32(otherFrom + at, true)) return false;
  }
  return known.getInt32(knownFrom + last, true) === other.getInt32(otherFrom + last, true);
}
