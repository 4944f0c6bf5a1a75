/** Prints the holders of a lock in one cell. */
import { valueOf } from '../../base/domain/known.ts';
import type { Holder } from '../../locks/model/holder.ts';
import type { LockSnapshot } from '../../locks/model/lock.ts';
import { textToBytes, type Text } from '../../base/domain/text.ts';
import { displayWidth, fitCells, fitMiddle } from '../../base/platform/terminal/width.ts';

/** All holders. `brief` shortens random tokens: for terminals only. */
export function ownerWord(lock: LockSnapshot, brief: boolean): string {
  return holdersWord(lock, brief ? briefToken : ({ owner }) => printedOwner(owner));
}

/** Like `ownerWord`, but also a binary owner is printed in full. */
export function exactOwnerWord(lock: LockSnapshot): string {
  return holdersWord(lock, ({ owner }) => owner);
}

/** The escapes of a binary owner would fill the row. Its start can be a header that every holder shares. */
export function printedOwner(owner: Text): string {
  if (!isBinary(owner)) return owner;
  return `0x…${Buffer.from(textToBytes(owner).slice(-4)).toString('hex')}`;
}

function holdersWord(lock: LockSnapshot, tokenOf: (holder: Holder) => string): string {
  const holders = valueOf(lock.holders);
  if (holders === undefined) return '?';
  const [first, ...others] = holders;
  if (first === undefined) return '(none)';
  const more = others.length === 0 ? '' : ` +${others.length}`;
  const open = lock.holders.kind === 'partial' ? ' +?' : '';
  return holderWord(first, tokenOf(first)) + more + open;
}

/** Like `ownerWord`, but says if the value names nobody. */
export function ownerCell(lock: LockSnapshot, brief: boolean): string {
  const holders = valueOf(lock.holders) ?? [];
  const owner = holders[0]?.owner ?? '';
  const isAlone = holders.length === 1 && holders[0]?.place.kind === 'unknown';
  return (isAlone ? valueWord(owner, lock) : undefined) ?? ownerWord(lock, brief);
}

/** The end of an owner often has the process ID. The marks of omitted parts go first. */
export function fitOwner(owner: string, cells: number): string {
  if (displayWidth(owner) <= cells) return owner;
  const process = owner.replace(/^\{…\} |…$/g, '');
  return /[:@-]\w+$/.test(process) ? fitMiddle(process, cells) : fitCells(owner, cells);
}

const time =
  /^"?(?:[12]\d{9}(?:(?:\d{3}){0,3}|\.\d+)|\d{4}-\d\d-\d\d[T ]\d\d:[\d:.TZ +-]+(?:UTC)?)"?$/;
const constant = /^(?:[+-]?\d{1,9}|true|yes|ok|locked?)$/i;

/** In a library's own format, a number is the ID of a session, a job or a worker. */
function valueWord(value: string, { notes, recognition }: LockSnapshot): string | undefined {
  if (time.test(value)) return '(a time)';
  const isWeak =
    recognition.convention.includes('plain') || notes.some(({ code }) => code === 'weak-owner');
  return isWeak && constant.test(value) ? `(value ${value})` : undefined;
}

/** One or two escaped bytes are more likely text in another encoding. */
function isBinary(owner: string): boolean {
  return /\\x[\da-f]{2}.*\\x[\da-f]{2}.*\\x[\da-f]{2}/.test(owner);
}

function holderWord(holder: Holder, token: string): string {
  const holds = holder.holds > 1 ? ` ×${holder.holds}` : '';
  return `${token === '' ? '(empty)' : token}${holds}${placeSuffix(holder, token)}`;
}

/** Omits what the printed token already shows. */
function placeSuffix({ place, application }: Holder, token: string): string {
  if (place.kind === 'unknown' && application !== undefined) return ` ${application}`;
  const { host = '', pid = '' } = valueOf(place) ?? {};
  if (token.includes(host) && token.includes(String(pid))) return '';
  if (host === '') return ` pid ${pid}`;
  return pid === '' ? ` @${host}` : ` @${host}:${pid}`;
}

/** A UUID, a long run with letters and digits, or a time. */
const randomPart =
  /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}|(?=[a-z+/]*\d)[a-z\d+/]{16,}=*|[a-z+/]{20,}=*|\d{10,}(?:\.\d+)?/gi;
/** A host has a word or an address. A smaller number is more likely a thread or a counter. */
const namesProcess = /[a-z]{2}|\d{3}/i;

/** Puts a colon in the place of each, and of the character that joins it to a name, as in `api-1-UUID`. */
export function withoutRandomParts(owner: string): string {
  return owner.replace(new RegExp(`[-_.]?(?:${randomPart.source})[-_.]?`, 'gi'), ':');
}

/** Keeps the part of the owner that can name a host or a process. */
function briefToken({ owner, place }: Holder): string {
  if (isBinary(owner)) return printedOwner(owner);
  // A document begins with a header that every holder shares.
  const isDocument = owner.startsWith('{');
  if (isDocument && place.kind !== 'unknown') return '{…}';
  const token = isDocument ? owner.replace(/\\[nrt] */g, '') : owner;
  if (token.length <= 16) return token;
  const isOneWord = /^[\w+/=-]{22}$|^[\w+/=]+$/.test(token) && !/[_-]\d+(?:[_-]|$)/.test(token);
  const rest = token.replace(randomPart, '…').replace(/^\W*…\W*|\W*…\W*$/g, '');
  const start = `${token.slice(0, 8)}…`;
  if (isDocument || isOneWord || !namesProcess.test(rest)) return start;
  if (/^\d+$/.test(rest)) return `${start}:${rest}`;
  return rest === token ? token : `${rest}…`;
}

/**
 * The part of an owner that all locks of one process share. Undefined if the value names nobody.
 * `--owner` accepts it.
 */
export function workerOf({ owner, place }: Holder): string | undefined {
  const { host, pid } = valueOf(place) ?? {};
  if (host !== undefined && pid !== undefined) return `${host}:${pid}`;
  // Redisson's client ID, and a thread.
  const client = /^([\da-f-]{36}):\d+$/.exec(owner)?.[1];
  if (client !== undefined) return client;
  if (owner === '' || constant.test(owner) || time.test(owner)) return undefined;
  if (owner.startsWith('{')) return host ?? owner;
  const parts = owner.split(randomPart).map((part) => part.replace(/^[\W_]+|[\W_]+$/g, ''));
  return parts.find((part) => /[a-z]{2}.*\d/i.test(part)) ?? owner;
}
