import { textToBytes } from '../domain/text.ts';

/** The bytes of a name or owner token, in the form that client libraries take. */
export function textToBuffer(text: string): Buffer {
  return Buffer.from(textToBytes(text));
}
