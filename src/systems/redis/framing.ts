/** Splits a Redis connection into RESP values. */
import { type Framing, splitterBy } from '../../proxy/framing.ts';

/** The number of nested values and payload bytes that follow a RESP header. */
function respBody(
  type: string,
  count: number,
): { readonly values: number; readonly bytes: number } {
  if (type === '$' || type === '=' || type === '!') {
    return { values: 0, bytes: count >= 0 ? count + 2 : 0 };
  }
  const values = Number.isInteger(count) && count > 0 ? count : 0;
  if (type === '*' || type === '~' || type === '>') return { values, bytes: 0 };
  if (type === '%') return { values: 2 * values, bytes: 0 };
  // Attributes precede the value they describe.
  if (type === '|') return { values: 2 * values + 1, bytes: 0 };
  return { values: 0, bytes: 0 };
}

/** Every RESP2 and RESP3 header starts with a type byte and ends with CRLF. */
function respEnd(bytes: Buffer): number | undefined {
  let at = 0;
  for (let pending = 1; pending > 0; pending -= 1) {
    const lineEnd = bytes.indexOf('\r\n', at);
    if (lineEnd === -1) return undefined;
    const type = bytes.toString('latin1', at, at + 1);
    const body = respBody(type, Number(bytes.toString('latin1', at + 1, lineEnd)));
    at = lineEnd + 2 + body.bytes;
    pending += body.values;
    if (at > bytes.length) return undefined;
  }
  return at;
}

export const respFraming: Framing = {
  id: 'resp',
  splitter: () => splitterBy(respEnd),
  pairKey: (frame) => (frame.toString('latin1', 0, 1) === '>' ? undefined : ''),
  sendsElsewhere: (reply) => /^-(?:MOVED|ASK) /.test(reply.toString('latin1', 0, 8)),
  inOrder: true,
};
