/** Strings as client libraries serialize them in keys and values. */
import { bytesToText, textToBytes, type Text } from '../../base/domain/text.ts';

/** Content is a string with one character per byte. */
interface StringFormat {
  /** The lengths that the header can have, and the length of the trailer. */
  readonly framing: { readonly headers: readonly number[]; readonly trailer: number };
  readonly wrap: (content: string) => string;
}

const bigEndian16 = (length: number): string => String.fromCharCode(length >> 8, length & 0xff);

const formats: readonly StringFormat[] = [
  // Java, the default of Spring's RedisTemplate
  {
    framing: { headers: [7], trailer: 0 },
    wrap: (content) => `\xac\xed\x00\x05t${bigEndian16(content.length)}${content}`,
  },
  // JSON
  { framing: { headers: [1], trailer: 1 }, wrap: (content) => `"${content}"` },
  // PHP
  {
    framing: { headers: [5, 6, 7, 8], trailer: 2 },
    wrap: (content) => `s:${content.length}:"${content}";`,
  },
  // MessagePack
  {
    framing: { headers: [1, 2, 3], trailer: 0 },
    wrap(content) {
      const { length } = content;
      if (length < 32) return String.fromCharCode(0xa0 + length) + content;
      return (
        (length < 256 ? String.fromCharCode(0xd9, length) : `\xda${bigEndian16(length)}`) + content
      );
    },
  },
];

const toLatin1 = (text: Text): string => Buffer.from(textToBytes(text)).toString('latin1');
const fromLatin1 = (bytes: string): Text => bytesToText(Buffer.from(bytes, 'latin1'));

/** The string in each supported format. */
export function serializedForms(text: Text): readonly Text[] {
  return formats.map(({ wrap }) => fromLatin1(wrap(toLatin1(text))));
}

/** The content of a serialized string. Any other text is returned unchanged. */
export function unwrapString(text: Text): Text {
  if (!/^(?:["\\]|s:\d|[^ -~])/.test(text)) return text;
  const bytes = toLatin1(text);
  for (const { framing, wrap } of formats) {
    for (const header of framing.headers) {
      const content = bytes.slice(header, bytes.length - framing.trailer);
      if (wrap(content) === bytes) return fromLatin1(content);
    }
  }
  return text;
}
