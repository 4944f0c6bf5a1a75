/** Compares bytes four at a time. Reading a history mostly compares repeated strings. */

export function viewOf({ buffer, byteOffset, byteLength }: Uint8Array): DataView {
  return new DataView(buffer, byteOffset, byteLength);
}

/** Whether `length` bytes are equal in both views. The caller checks the bounds. */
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
  // The last four bytes may overlap the previous comparison.
  const last = length - 4;
  for (let at = 0; at < last; at += 4) {
    if (known.getInt32(knownFrom + at, true) !== other.getInt32(otherFrom + at, true)) return false;
  }
  return known.getInt32(knownFrom + last, true) === other.getInt32(otherFrom + last, true);
}
