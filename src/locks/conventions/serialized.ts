/**
 * Separates the payload of a serialized owner value from its framing, which is the same for every
 * holder. Nothing is deserialized: values are untrusted, and only their randomness matters.
 */
import { textToBytes, type Text } from '../../base/domain/text.ts';

export interface Payload {
  /** The runs of printable text, without type names. */
  readonly strings: readonly string[];
  /** The value holds a binary UUID or raw random bytes. */
  readonly hasRandomBytes: boolean;
}

/** A JSON string, or a PHP scalar. */
const textScalar = /^(?:"(.*)"|s:\d+:"(.*)";|[idb]:(.*);)$/;
const phpCompound = /^[aOCE]:\d+:[{"]/;
/** Java, pickle, Marshal, .NET and gzip headers in base64. */
const base64Header = /^(?:rO0AB|gA[SW]V|gA[JN]Y|BAh[IT]|AAEAAAD\/|H4sI)[A-Za-z0-9+/]*={0,2}$/;

/** Formats whose framing can look random: version ids, packed dates and compressed data. */
const headers: readonly string[] = [
  '\xac\xed\x00', // Java
  '\x80\x02', // Python pickle
  '\x80\x03',
  '\x80\x04',
  '\x80\x05',
  '\x04\x08', // Ruby Marshal
  '\x00\x04\x08', // Rails cache entry
  '\x00\x11\x01',
  '\x00\x11\x02',
  '\x00\x01\x00\x00\x00\xff', // .NET BinaryFormatter
  '\x00\x00\x00\x02', // PHP igbinary
  '\x1f\x8b\x08', // gzip
  '\x78\x9c', // zlib
  '\x28\xb5\x2f\xfd', // Zstandard
  '\x04\x22\x4d\x18', // LZ4
];
const uuidType = /java\.util\.UUID|System\.Guid|uuid.{1,3}UUID/s;
const typeNames =
  /PublicKeyToken=\w+|L?(?:[a-z][a-z\d]*[./]){2,}[A-Z][\w$]*|(?:[A-Z][a-z]{3,}){2,}/g;

/** Undefined: the value is plain text. */
export function payloadOf(value: Text): Payload | undefined {
  const scalar = textScalar.exec(value);
  if (scalar !== null && !value.includes('\\x')) {
    return { strings: [scalar.slice(1).join('')], hasRandomBytes: false };
  }
  const bytes = bytesOf(value);
  if (bytes === undefined) return undefined;
  const framed = headers.some((header) => bytes.startsWith(header));
  const narrowed = bytes.replace(/(?:[ -~]\0){4,}/g, (utf16) => utf16.replaceAll('\0', ''));
  return {
    strings: narrowed.replace(typeNames, '\n').split(/[^ -~]|[";]|\bi:/),
    hasRandomBytes: uuidType.test(bytes) || (!framed && bytes.split(/[a-z]{5,}/).some(looksRandom)),
  };
}

/** One character per byte. */
function bytesOf(value: Text): string | undefined {
  if (base64Header.test(value) && value.length % 4 === 0) return atob(value);
  if (!value.includes('\\') && !phpCompound.test(value)) return undefined;
  return Array.from(textToBytes(value), (byte) => String.fromCharCode(byte)).join('');
}

/** Sixteen mostly distinct bytes, several of them not ASCII. Tags and numbers are shorter. */
function looksRandom(bytes: string): boolean {
  for (let at = 0; at + 16 <= bytes.length; at += 1) {
    const window = bytes.slice(at, at + 16);
    const count = (kind: RegExp): number => window.match(kind)?.length ?? 0;
    if (new Set(window).size >= 12 && count(/[\x80-\xff]/g) >= 2 && count(/[a-z]/g) <= 7)
      return true;
  }
  return false;
}
