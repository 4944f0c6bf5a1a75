/**
 * Reads lines of a history that look like lines read before, and stops at every other one. AssemblyScript,
 * compiled to WebAssembly: it looks at each byte of a long file, which takes JavaScript several times as long.
 *
 * It takes a line only if all its values are plain, and then writes what LineReader would: the numbers of a
 * row as event-table.ts lays them out, texts as text-ids.ts keeps them. All memory is the caller's,
 * plain-line-reader.ts, which also writes the steps: what stands before each value of a known line.
 */

/** Where everything lies. The caller knows the order of the fields, 4 bytes each. */
@unmanaged
class Desk {
  firstStep: usize;
  /** Of the row being read: two numbers for each field. */
  draft: usize;
  cells: usize;
  /** How many cells are taken, and how many there may be. */
  end: i32;
  maxCells: i32;
  starts: usize;
  length: i32;
  maxRows: i32;
  texts: usize;
  usedBytes: i32;
  maxBytes: i32;
  /** How many ids of texts there are, and may be. */
  ids: i32;
  maxIds: i32;
  textStarts: usize;
  hashes: usize;
  slots: usize;
  tags: usize;
  slotCount: i32;
}

/** What stands before a value, or at the end of a line. */
@unmanaged
class Step {
  /** Another one that may stand here instead; 0 for none. */
  other: usize;
  /** The first that may come after the value. */
  next: usize;
  bytes: usize;
  size: i32;
  /** Of the value; 0 at the end of a line. */
  kind: i32;
  /** Where in the draft the value goes. At the end: the form of the row. */
  target: i32;
  /** At the end: where in the draft each number of the row comes from. */
  sources: usize;
  sourceCount: i32;
}

/** As plain-line-reader.ts numbers them. */
const enum Kind {
  End,
  Name,
  Text,
  Operation,
  Instant,
  Decimal,
  Count,
  Positive,
  Boolean,
}

const prime: u32 = 16777619;
const offsetBasis: u32 = 2166136261;
const quote: u32 = 34;
const backslash: u32 = 92;
const longestText: i32 = 100000;
/** No value ends there: the line is left to the caller. */
const strange: usize = 0;

/**
 * Reads from `from` on; every line before `to` ends with a line break. Returns where the first line
 * begins that is not taken, or `to`.
 */
export function readPlain(deskAt: usize, from: usize, to: usize): usize {
  const desk = changetype<Desk>(deskAt);
  let at = from;
  while (at < to) {
    const next = line(desk, at);
    if (next == strange) return at;
    at = next;
  }
  return at;
}

function line(desk: Desk, begin: usize): usize {
  let at = begin;
  let first = desk.firstStep;
  while (true) {
    const found = stepAt(first, at);
    if (found == 0) return strange;
    const step = changetype<Step>(found);
    at += step.size;
    if (step.kind == Kind.End) return commit(desk, step) ? at : strange;
    at = value(desk, step, at);
    if (at == strange) return strange;
    first = step.next;
  }
}

function stepAt(first: usize, at: usize): usize {
  let found = first;
  while (found != 0) {
    const step = changetype<Step>(found);
    if (isSame(step.bytes, at, step.size)) return found;
    found = step.other;
  }
  return 0;
}

/** Reads eight bytes at a time, and the last ones perhaps twice. */
function isSame(one: usize, other: usize, size: i32): bool {
  if (size < 8) {
    for (let at = 0; at < size; at += 1) {
      if (load<u8>(one + at) != load<u8>(other + at)) return false;
    }
    return true;
  }
  const last = size - 8;
  for (let at = 0; at < last; at += 8) {
    if (load<u64>(one + at) != load<u64>(other + at)) return false;
  }
  return load<u64>(one + last) == load<u64>(other + last);
}

function commit(desk: Desk, step: Step): bool {
  const count = step.sourceCount;
  if (desk.end + count >= desk.maxCells || desk.length >= desk.maxRows) return false;
  const row = desk.cells + ((<usize>desk.end) << 2);
  store<i32>(row, step.target);
  for (let at = 0; at < count; at += 1) {
    const source = load<i32>(step.sources + (at << 2));
    store<i32>(row + ((at + 1) << 2), load<i32>(desk.draft + (source << 2)));
  }
  store<i32>(desk.starts + ((<usize>desk.length) << 2), desk.end);
  desk.end += count + 1;
  desk.length += 1;
  return true;
}

/** Puts the value that begins there into the draft; returns where it ends. */
function value(desk: Desk, step: Step, at: usize): usize {
  const target = desk.draft + (step.target << 2);
  switch (step.kind) {
    case Kind.Name:
      return load<u8>(at + 1) == quote ? strange : text(desk, target, at);
    case Kind.Text:
      return text(desk, target, at);
    case Kind.Operation:
      return operation(desk, target, at);
    case Kind.Instant:
      return instant(target, at);
    case Kind.Decimal:
      return decimal(target, at);
    case Kind.Count:
      return count(target, at, 0);
    case Kind.Positive:
      return count(target, at, 1);
    default:
      return truth(target, at);
  }
}

function digitAt(at: usize): u32 {
  return <u32>load<u8>(at) - 48;
}

/** A whole number of up to nine digits. What comes after it tells whether that was all of it. */
function count(target: usize, from: usize, min: i32): usize {
  let at = from;
  let sum: i32 = 0;
  for (let digit = digitAt(at); digit <= 9 && at - from < 9; digit = digitAt(at)) {
    sum = sum * 10 + digit;
    at += 1;
  }
  const padded = digitAt(from) == 0 && at - from > 1;
  if (at == from || padded || sum < min) return strange;
  store<i32>(target, sum);
  return at;
}

/** Operations are mostly counted: their ids are the numbers, below 0. */
function operation(desk: Desk, target: usize, at: usize): usize {
  const end = count(target, at + 1, 0);
  if (end == strange || load<u8>(end) != quote || load<u8>(at) != quote) {
    return load<u8>(at + 1) == quote ? strange : text(desk, target, at);
  }
  store<i32>(target, -1 - load<i32>(target));
  return end + 1;
}

/** Digits between quotes, at most `most` of them, into `digits`. */
let digits: u64 = 0;
function quoted(from: usize, max: usize): usize {
  if (load<u8>(from) != quote) return strange;
  let at = from + 1;
  let sum: u64 = 0;
  for (let digit = digitAt(at); digit <= 9; digit = digitAt(at)) {
    sum = sum * 10 + digit;
    at += 1;
  }
  if (at == from + 1 || at - from - 1 > max || load<u8>(at) != quote) return strange;
  digits = sum;
  return at + 1;
}

/** Seconds, and the nanoseconds within the last one below two bits more of the seconds. */
function instant(target: usize, at: usize): usize {
  const end = quoted(at, 19);
  const seconds = digits / 1000000000;
  if (end == strange || seconds >> 33 != 0) return strange;
  store<i32>(target, <i32>seconds);
  store<i32>(target + 4, (<i32>(digits % 1000000000)) | ((<i32>(seconds >> 32)) << 30));
  return end;
}

function decimal(target: usize, at: usize): usize {
  const end = quoted(at, 18);
  if (end == strange) return strange;
  store<i32>(target, <i32>(digits >> 32));
  store<i32>(target + 4, <i32>digits);
  return end;
}

function truth(target: usize, at: usize): usize {
  const isTrue = load<u32>(at) == 0x65757274; // "true"
  if (!isTrue && (load<u32>(at) != 0x736c6166 || load<u8>(at + 4) != 101)) return strange; // "fals", "e"
  store<i32>(target, isTrue ? 1 : 0);
  return isTrue ? at + 4 : at + 5;
}

/** A string of plain characters, as the id of its text. */
function text(desk: Desk, target: usize, at: usize): usize {
  if (load<u8>(at) != quote) return strange;
  const from = at + 1;
  let end = from;
  let hash = offsetBasis;
  for (let byte = <u32>load<u8>(end); byte != quote; byte = load<u8>(end)) {
    if (byte < 32 || byte > 126 || byte == backslash) return strange;
    hash = (hash ^ byte) * prime;
    end += 1;
  }
  const size = <i32>(end - from);
  const id = size > longestText ? 0 : idOf(desk, from, size, hash ^ (hash >> 15));
  if (id == 0) return strange;
  store<i32>(target, id);
  return end + 1;
}

/** 0: it is new, and there is no room for it. */
function idOf(desk: Desk, from: usize, size: i32, hash: u32): i32 {
  const mask = desk.slotCount - 1;
  const tag = (hash >> 25) + 1;
  let slot = (<i32>hash) & mask;
  for (
    let found: u32 = load<u8>(desk.tags + slot);
    found != 0;
    found = load<u8>(desk.tags + slot)
  ) {
    if (found == tag) {
      const id = load<i32>(desk.slots + (slot << 2));
      if (isText(desk, id, from, size)) return id;
    }
    slot = (slot + 1) & mask;
  }
  const id = desk.ids;
  if (2 * id >= desk.slotCount || id + 1 >= desk.maxIds) return 0;
  if (desk.usedBytes + size > desk.maxBytes) return 0;
  memory.copy(desk.texts + desk.usedBytes, from, size);
  desk.usedBytes += size;
  store<i32>(desk.textStarts + ((<usize>(id + 1)) << 2), desk.usedBytes);
  store<i32>(desk.hashes + ((<usize>id) << 2), hash);
  store<i32>(desk.slots + (slot << 2), id);
  store<u8>(desk.tags + slot, tag);
  desk.ids = id + 1;
  return id;
}

function isText(desk: Desk, id: i32, from: usize, size: i32): bool {
  const starts = desk.textStarts + ((<usize>id) << 2);
  const begin = load<i32>(starts);
  return load<i32>(starts + 4) - begin == size && isSame(desk.texts + begin, from, size);
}
